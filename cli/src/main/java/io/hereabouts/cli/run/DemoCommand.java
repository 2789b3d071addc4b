package io.hereabouts.cli.run;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.launcher.EmbeddedStack;
import io.hereabouts.launcher.ShutdownHook;
import io.hereabouts.launcher.StartException;
import io.hereabouts.launcher.demo.Demo;
import io.hereabouts.launcher.demo.FieldDemo;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.settings.DurationConverter;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.testkit.city.SeededCity;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code demo}: everything at once, with a generated city. */
@Command(
        name = "demo",
        description = {
            "Runs the whole stack with a generated city, and publishes and subscribes in it.",
            "Starts the embedded stack, subscribes three neighborhoods and a plain topic filter, publishes readings of the"
                    + " city's detectors, lets buses enter and leave a depot, and prints what arrives."
                    + " Exit code 0 if all that was expected came."
        })
public final class DemoCommand implements Callable<Integer> {

    @Option(
            names = "--for",
            paramLabel = "DURATION",
            description = "stop after this long, e.g. 20s; default: at Ctrl-C")
    private @Nullable String duration;

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "5",
            description = "readings per second; default ${DEFAULT-VALUE}")
    private int rate;

    @Option(
            names = {"-p", "--port"},
            paramLabel = "PORT",
            defaultValue = "0",
            description = "MQTT port; default: any free one")
    private int port;

    @Option(
            names = "--console-port",
            paramLabel = "PORT",
            defaultValue = "0",
            description = "HTTP port of the console; default: any free one")
    private int consolePort;

    @Option(
            names = "--field",
            description = "show a field edge that loses its uplink, goes on, and catches up; for 15s by default")
    private boolean field;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws Exception {
        Duration limit = limit();
        if (rate < 1 || rate > 10_000) {
            throw new InputException("--rate is " + rate + ", expected 1 to 10000");
        }
        Path directory = Files.createTempDirectory("hereabouts-demo");
        CountDownLatch end = new CountDownLatch(1);
        ShutdownHook shutdown = ShutdownHook.onSignal(end::countDown);
        try {
            return run(directory, limit, end) ? 0 : 1;
        } catch (StartException e) {
            throw new FailedException(String.valueOf(e.getMessage()));
        } finally {
            try {
                Utils.delete(directory.toFile());
            } finally {
                shutdown.complete();
            }
        }
    }

    private boolean run(Path directory, Duration limit, CountDownLatch end) throws Exception {
        // nothing of the user's own settings: the demo must not touch a real system
        StackSettings settings = Settings.load(
                Optional.empty(),
                Map.of(
                        "data",
                        directory.toString(),
                        "kafka.port",
                        "0",
                        "console.port",
                        String.valueOf(consolePort),
                        "http.port",
                        "0",
                        "mqtt.port",
                        String.valueOf(port)),
                Map.of());
        ProcessHealth health = EmbeddedStack.health();
        SeededCity city = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);
        print("starting Kafka, resolver, router, tracker and an MQTT edge in this process …");
        try (OpsEndpoint endpoint = OpsEndpoint.open(Settings.opsAddress(settings), health);
                EmbeddedStack stack =
                        EmbeddedStack.launch(settings, endpoint.metrics(), city.entities(), health, line -> {})) {
            print("console: " + stack.startConsole(endpoint.metrics()).url());
            stack.serve(endpoint);
            stack.startTracker(endpoint.metrics());
            if (field) {
                return new FieldDemo(directory.resolve("bus"), stack.mqttPort(), rate, this::print).run(limit, end);
            }
            print("a city of " + city.entities().size() + " entities; MQTT on 127.0.0.1:" + stack.mqttPort()
                    + ": any MQTT 5 client can join, for example");
            print("  ./hereabouts sub -p " + stack.mqttPort() + " -t 'traffic/#' -v");
            print("metrics and health: http://127.0.0.1:" + endpoint.port() + "/metrics, /health/ready");
            return new Demo(city, "127.0.0.1", stack.mqttPort(), rate, endpoint.metrics(), this::print).run(limit, end);
        }
    }

    private Duration limit() throws InputException {
        return InputException.checked(
                "--for: ",
                () -> DurationConverter.parse(Objects.requireNonNullElse(duration, field ? "15s" : "36500d")));
    }

    private void print(String line) {
        PrintWriter out = spec.commandLine().getOut();
        out.println(line);
        out.flush();
    }
}
