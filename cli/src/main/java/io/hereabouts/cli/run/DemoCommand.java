package io.hereabouts.cli.run;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.demo.Demo;
import io.hereabouts.cli.demo.FieldDemo;
import io.hereabouts.cli.demo.town.Town;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cli.launcher.Exposure;
import io.hereabouts.cli.launcher.ShutdownHook;
import io.hereabouts.cli.launcher.StartException;
import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.ops.TemporaryFiles;
import io.hereabouts.runtime.settings.DurationConverter;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The command {@code demo}, which runs the whole stack with a generated town. The command prints its addresses and then
 * nothing until it ends, so that the console's URL remains the last line.
 */
@Command(
        name = "demo",
        description = {
            "Runs a demo town with buses, and prints the URL of its map.",
            "Starts the whole system in this process, with temporary data. The demo subscribes to the"
                    + " town's traffic detectors with three neighborhoods and a plain topic filter, and to the buses"
                    + " that enter and leave the depot. Each bus receives a retained message when it approaches"
                    + " roadworks.",
            "With --for, the demo ends with a table of the messages that its own subscribers expected and received."
                    + " The exit code is then 0 only if all of them arrived."
        },
        footer = {"hereabouts demo", "hereabouts demo --for 20s --verbose"})
public final class DemoCommand implements Callable<Integer> {

    private static final int PROBE_MILLIS = 1000;
    private static final Pattern PORT_VARIABLE = Pattern.compile("HEREABOUTS_(MQTT|CONSOLE)_PORT");
    private static final Pattern ADDRESS_VARIABLE =
            Pattern.compile("HEREABOUTS_((MQTT|CONSOLE|HTTP)_(HOST|PORT|URL)|SECURITY_ALLOW_UNAUTHENTICATED)");

    @Option(
            names = "--for",
            paramLabel = "DURATION",
            description = "stop after this time, such as 20s; default: run until Ctrl-C")
    private @Nullable String duration;

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "5",
            description = "detector readings per second; default: ${DEFAULT-VALUE}")
    private int rate;

    @Option(
            names = {"-p", "--port"},
            paramLabel = "PORT",
            description = "MQTT port; default: 1883, or any free port if that one is in use")
    private @Nullable Integer port;

    @Option(
            names = "--console-port",
            paramLabel = "PORT",
            description = "HTTP port of the console; default: 8080, or any free port if that one is in use")
    private @Nullable Integer consolePort;

    @Option(
            names = "--field",
            description = "show a field edge that loses its uplink, keeps working, and then uploads its backlog; runs"
                    + " for 15s by default")
    private boolean field;

    @Option(
            names = {"-v", "--verbose"},
            description = "also print each message that a subscriber receives")
    private boolean verbose;

    /** Makes the demo listen where {@code up} would, because Docker publishes and checks only known ports. */
    @Option(names = "--in-container", hidden = true)
    private boolean inContainer;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws Exception {
        Duration limit = limit();
        if (rate < 1 || rate > 10_000) {
            throw new InputException("--rate is " + rate + ", expected 1 to 10000");
        }
        ClockWatchdog.start();
        Path directory = TemporaryFiles.createDirectory("demo");
        CountDownLatch end = new CountDownLatch(1);
        ShutdownHook shutdown = ShutdownHook.onSignal(end::countDown);
        try {
            return run(directory, limit, end) ? 0 : 1;
        } catch (StartException e) {
            throw new FailedException(String.valueOf(e.getMessage()));
        } finally {
            try {
                Directories.delete(directory);
            } finally {
                shutdown.complete();
            }
        }
    }

    private boolean run(Path directory, Duration limit, CountDownLatch end) throws Exception {
        // Generating the town takes most of a second. To save time, it is done in the background while the HTTP
        // server starts.
        CompletableFuture<Town> town = CompletableFuture.supplyAsync(() -> Town.generate(Town.DEFAULT_SEED));
        StackSettings settings = settings(directory);
        Exposure.checkDemo(settings);
        ProcessHealth health = EmbeddedStack.healthWithTrackerAndConsole();
        spec.commandLine()
                .getErr()
                .println("starting Kafka, resolver, router, tracker and an MQTT edge in this process …");
        try (OpsEndpoint endpoint = OpsEndpoint.open(Settings.opsAddress(settings), health);
                EmbeddedStack stack = EmbeddedStack.launchWithTracker(
                        settings, endpoint.metrics(), town.join().entities(), health, line -> {})) {
            String console =
                    "console: " + stack.startConsole(endpoint.metrics()).url();
            stack.serve(endpoint);
            stack.wiring().applyRules(Demo.rules());
            stack.awaitTracker();
            if (field) {
                print(console);
                return new FieldDemo(directory.resolve("bus"), stack.mqttPort(), rate, this::print).run(limit, end);
            }
            print("A town with buses, roadworks and traffic detectors is running "
                    + (duration == null ? "until Ctrl-C." : "for " + duration + "."));
            print("MQTT: 127.0.0.1:" + stack.mqttPort() + ", try: ./hereabouts sub -p " + stack.mqttPort()
                    + " -t 'vehicles/#' -v");
            print("metrics and health: http://127.0.0.1:" + endpoint.port() + "/metrics, /health/ready");
            print(console);
            Consumer<String> trace = verbose ? line -> printOrEnd(line, end) : line -> {};
            Demo.Report report = new Demo(town.join(), "127.0.0.1", stack.mqttPort(), rate, trace).run(limit, end);
            if (duration == null) {
                return true;
            }
            report.table().forEach(this::print);
            return report.isExact();
        }
    }

    /**
     * Ignores the user's settings, so that no real system is changed. The exceptions are the ports at which commands
     * such as {@code pub} and {@code state} look for a server, and in a container the addresses and the choice to
     * open them.
     */
    private StackSettings settings(Path directory) throws InvalidSettingsException {
        Map<String, String> environment = new HashMap<>(System.getenv());
        Pattern kept = inContainer ? ADDRESS_VARIABLE : PORT_VARIABLE;
        environment.keySet().removeIf(kept.asMatchPredicate().negate());
        StackSettings usual = Settings.load(Optional.empty(), Map.of(), environment);
        Map<String, String> own = new HashMap<>();
        own.put("mqtt.port", String.valueOf(choosePort(port, usual.mqtt().port(), "--port")));
        own.put(
                "console.port",
                String.valueOf(choosePort(consolePort, usual.console().port(), "--console")));
        if (!inContainer) {
            own.put("http.port", "0");
        }
        own.put("kafka.port", "0");
        own.put("data", directory.toString());
        own.put("webhooks.secrets-directory", directory.resolve("secrets").toString());
        return Settings.load(Optional.empty(), own, environment);
    }

    /**
     * Returns the port that the user has chosen, or else the usual port if it is free, or else 0 for any port.
     *
     * @param option the option by which other commands are directed to that port
     */
    private int choosePort(@Nullable Integer chosen, int usual, String option) {
        if (chosen != null) {
            return chosen;
        }
        // Trying to bind would prove nothing on macOS, which binds 127.0.0.1 beside a server on all addresses.
        try (Socket probe = new Socket()) {
            probe.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), usual), PROBE_MILLIS);
        } catch (IOException nobodyListens) {
            return usual;
        }
        spec.commandLine()
                .getErr()
                .println("port " + usual + " is in use, so other commands need " + option + " to find the demo");
        return 0;
    }

    private Duration limit() throws InputException {
        return InputException.checked(
                "--for: ",
                () -> DurationConverter.parse(Objects.requireNonNullElse(duration, field ? "15s" : "36500d")));
    }

    /** Prints a line, and ends the demo if standard output is closed, as in {@code demo -v | head}. */
    private void printOrEnd(String line, CountDownLatch end) {
        print(line);
        if (spec.commandLine().getOut().checkError()) {
            end.countDown();
        }
    }

    private void print(String line) {
        PrintWriter out = spec.commandLine().getOut();
        out.println(line);
        out.flush();
    }
}
