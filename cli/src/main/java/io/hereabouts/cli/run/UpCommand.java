package io.hereabouts.cli.run;

import io.hereabouts.bridge.config.HeapPlan;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cli.launcher.Exposure;
import io.hereabouts.cli.launcher.ShutdownHook;
import io.hereabouts.cli.launcher.StartException;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.runtime.ops.HeapSizes;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.mqtt.DropReason;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(
        name = "up",
        description = {
            "Runs the whole system, including Kafka, in one process.",
            "Starts Kafka, a resolver, a router, a tracker, an edge and the console, prints their"
                    + " addresses, and runs until Ctrl-C. The data stays in the directory that the setting data"
                    + " names, so it survives a restart."
        },
        footer = {"hereabouts up", "hereabouts up --set mqtt.port=1884 --set rules.file=rules.yaml"})
public final class UpCommand implements Callable<Integer> {

    @Mixin
    private SettingsOptions options;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws Exception {
        StackSettings settings = options.load(defaults(options.load().data()), Map.of());
        Wiring wiring = Wiring.of(settings);
        ConsoleConfig.of(settings, wiring.kafka(), wiring.topics(), Map.of());
        Exposure.checkUp(settings);
        ClockWatchdog.start();
        ProcessHealth health = EmbeddedStack.healthWithTrackerAndConsole();
        PrintWriter out = spec.commandLine().getOut();
        // This future completes with the reason of a failure, or with an empty string after a signal.
        CompletableFuture<String> end = new CompletableFuture<>();
        ShutdownHook shutdown = ShutdownHook.onSignal(() -> end.complete(""));
        try (OpsEndpoint endpoint = OpsEndpoint.open(Settings.opsAddress(settings), health);
                EmbeddedStack stack = EmbeddedStack.launchWithTracker(
                        settings,
                        endpoint.metrics(),
                        List.of(),
                        health,
                        spec.commandLine().getErr()::println)) {
            stack.serve(endpoint);
            URI console = stack.startConsole(endpoint.metrics()).url();
            stack.awaitTracker();
            out.println(ListenerText.text(settings.mqtt().host(), stack.mqttPorts()) + ", Kafka on "
                    + stack.kafkaServers() + ", metrics and health on http://"
                    + settings.http().host() + ":"
                    + endpoint.port() + ", data in " + settings.data().toAbsolutePath());
            out.println("console: " + console);
            out.flush();
            var _ = stack.end().thenAccept(end::complete);
            String failure = end.get();
            drops(endpoint.metrics()).forEach(out::println);
            if (!failure.isEmpty()) {
                throw new FailedException(failure);
            }
            return 0;
        } catch (StartException | IOException e) {
            throw new FailedException(String.valueOf(e.getMessage()));
        } catch (ExceptionInInitializerError e) {
            // Kafka's classes register a shutdown hook, which Java refuses once a signal has arrived.
            if (!end.isDone()) {
                throw e;
            }
            return 0;
        } finally {
            shutdown.complete();
        }
    }

    /**
     * Returns the defaults for components that share a disk and a heap. The console can store the secrets of webhooks,
     * and the edge leaves half of the memory for sessions to the tracker and the console.
     */
    private static Map<String, String> defaults(Path data) {
        return Map.of(
                "webhooks.secrets-directory", data.resolve("secrets").toString(),
                "edge.session-bytes", Long.toString(HeapPlan.SESSIONS.bytes() / 2),
                "tracker.memory-bytes", Long.toString(HeapSizes.usableBytes() / 4),
                "console.state-bytes", Long.toString(HeapSizes.usableBytes() / 5));
    }

    /** Returns a line for each combination of reason and QoS with which the edge has dropped messages. */
    static List<String> drops(MeterRegistry metrics) {
        return Stream.of(DropReason.values())
                .flatMap(reason ->
                        metrics.find("hereabouts.edge.dropped").tag("reason", reason.tag()).counters().stream()
                                .filter(counter -> counter.count() > 0)
                                .map(counter -> "dropped " + Plural.of((long) counter.count(), "message", "messages")
                                        + " at QoS " + counter.getId().getTag("qos") + ": " + reason.meaning()))
                .sorted()
                .toList();
    }
}
