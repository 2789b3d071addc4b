package io.hereabouts.perf.world;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cli.launcher.StartException;
import io.hereabouts.cli.launcher.WorldTarget;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.GridWorld;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.world.WorldUnavailableException;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code perf world change}, which starts a stack in this process and measures it with a {@link ChangeRun}.
 */
@Command(
        name = "change",
        description = {
            "Measures the cost of a change of the world model.",
            "Many neighborhoods are subscribed. The benchmark counts the neighborhoods that are resolved"
                    + " again, and measures the time from the commit to the first delivery that reflects the change."
        },
        footer = "hereabouts perf world change --rounds 3")
final class ChangeBenchmark extends Benchmark {
    @Option(names = "--entities", description = "entities of the world, zones included")
    @Range(min = 10, max = 2_000_000)
    private int entities = 100_000;

    @Option(names = "--neighborhoods", description = "subscribed neighborhoods, one per zone")
    @Range(min = 2, max = 1_000_000)
    private int neighborhoods = 10_000;

    @Option(names = "--changes", description = "changes of the world per round")
    @Range(max = 10_000)
    private int changes = 50;

    @Option(names = "--rounds", description = "rounds after the warm-up")
    @Range(max = 100)
    private int rounds = 3;

    @Override
    protected Map<String, String> parameters() {
        if (neighborhoods > entities / 2) {
            throw new IllegalArgumentException(
                    "--neighborhoods is " + neighborhoods + ", expected 2 to " + entities / 2);
        }
        return Map.of();
    }

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        GridWorld world = new GridWorld("perf", entities, neighborhoods, seed);
        MeterRegistry meters = new SimpleMeterRegistry();
        try (TempDirectory directory = TempDirectory.create()) {
            StackSettings settings = Settings.load(
                    Optional.empty(),
                    Map.of("data", directory.path().resolve("stack").toString(), "kafka.port", "0", "mqtt.port", "0"),
                    Map.of());
            progress.line("starting a stack with " + entities + " entities");
            try (EmbeddedStack stack = EmbeddedStack.launch(settings, meters, world.entities());
                    WorldTarget target = WorldTarget.open(settings, stack.wiring());
                    ChangeRun run = new ChangeRun(world, meters, neighborhoods, changes, progress)) {
                run.measure(new MqttAddress("127.0.0.1", stack.mqttPort()), target, rounds, result);
            }
        } catch (InvalidSettingsException | StartException | WorldUnavailableException e) {
            throw new MeasurementException("the stack failed", e);
        }
    }
}
