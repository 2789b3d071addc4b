package io.hereabouts.perf.harness;

import io.hereabouts.launcher.Component.Kind;
import io.hereabouts.replay.mqtt.MqttAddress;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import java.io.File;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Starts brokers and components as child processes. Unless it says otherwise, a method returns when the process is
 * ready; the process ends on {@link ChildProcess#stop}, or with this JVM. Endpoints are named {@code kafka},
 * {@code mqtt} and {@code http}.
 */
public final class Processes {

    private static final List<String> INHERITED_OPTIONS =
            List.of("--enable-native", "--sun-misc", "-Dlogback", "-XX:TieredStopAtLevel");
    private static final List<String> MEASURED_OPTIONS = List.of("-Xmx2g");
    private static final int SMALL_HEAP_MEGABYTES = 384;

    private Processes() {}

    /** A Kafka broker to be measured, on any free port. */
    public static ChildProcess kafka(Path directory) throws MeasurementException, InterruptedException {
        return startIsolated(measured(Component.KAFKA).arguments(directory, 0));
    }

    /**
     * A small Kafka broker that keeps its port across restarts. Returns at once, because a node of a cluster is not
     * ready before the others run: see {@link #awaitReady(ChildProcess)}.
     */
    public static ChildProcess startKafka(Path directory, int port, Map<String, String> settings) {
        return small(Component.KAFKA)
                .arguments(directory, port)
                .settings(settings)
                .start();
    }

    /** Waits for a process that has been started. */
    public static void awaitReady(ChildProcess started) throws MeasurementException, InterruptedException {
        awaitReady(() -> started);
    }

    /** A small router, resolver or edge, as its command starts it. */
    public static ChildProcess part(Kind kind, Map<String, String> settings)
            throws MeasurementException, InterruptedException {
        return startIsolated(small(Component.PART).arguments(kind.name()).settings(settings));
    }

    /** HiveMQ CE as an edge configures it, in memory and without the bridge, on this free port. */
    public static ChildProcess plainBroker(int port) throws MeasurementException, InterruptedException {
        return startIsolated(measured(Component.PLAIN).arguments(port));
    }

    /** A field edge to be measured, with the heap that a small gateway can spare. */
    public static ChildProcess fieldEdge(Map<String, String> settings)
            throws MeasurementException, InterruptedException {
        return startIsolated(measured(Component.PART)
                .options(List.of("-Xmx192m"))
                .arguments(Kind.EDGE.name())
                .settings(settings));
    }

    /** The embedded stack. */
    public static ChildProcess stack(Map<String, String> settings) throws MeasurementException, InterruptedException {
        return startIsolated(measured(Component.STACK).settings(settings));
    }

    /** The embedded stack of another build, from its {@code lib} directory, with the same JVM options. */
    public static ChildProcess stack(Path lib, Map<String, String> settings)
            throws MeasurementException, InterruptedException {
        return startIsolated(measured(Component.STACK)
                .classPath(lib + "/*" + File.pathSeparator + lib.resolve("perf") + "/*")
                .settings(settings));
    }

    /**
     * One more edge.
     *
     * @param environment whether the settings in environment variables apply as well
     */
    public static ChildProcess edge(String id, Map<String, String> settings, boolean environment)
            throws MeasurementException, InterruptedException {
        Jvm jvm = measured(Component.EDGE).arguments(id).settings(settings);
        return environment ? awaitReady(jvm::start) : startIsolated(jvm);
    }

    /** A sink that creates its Kafka topic, and writes the raw payloads of a neighborhood to it. */
    public static ChildProcess sink(
            String topic, MqttAddress edge, String topicFilter, String descriptor, Map<String, String> settings)
            throws MeasurementException, InterruptedException {
        return startIsolated(measured(Component.SINK)
                .arguments(topic, edge.host(), edge.port(), topicFilter, descriptor)
                .settings(settings));
    }

    /** A source that creates its Kafka topic. */
    public static ChildProcess source(String topic, String mapping, Map<String, String> settings)
            throws MeasurementException, InterruptedException {
        return startIsolated(
                measured(Component.SOURCE).arguments(topic, mapping).settings(settings));
    }

    /** A new process in the place of one that has ended. */
    public static ChildProcess restart(ChildProcess ended) throws MeasurementException, InterruptedException {
        return awaitReady(ended::restart);
    }

    /** The options of this JVM that every child needs, too. */
    public static List<String> inheritedOptions() {
        return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(option -> INHERITED_OPTIONS.stream().anyMatch(option::startsWith))
                .toList();
    }

    /** A JVM with the collector and compiler options of this JVM, and with its heap if that is 2g or more. */
    private static Jvm measured(Component component) {
        List<String> tuning = ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(option -> option.matches("-Xmx([2-9]|\\d{2,})g|-XX:(\\+Use\\w+GC|.*(Compiler|Inline).*)"))
                .toList();
        return jvm(component).options(MEASURED_OPTIONS).options(tuning).options(inheritedOptions());
    }

    private static Jvm small(Component component) {
        // by default a full collection leaves some garbage in place, which would count as heap in use
        return jvm(component)
                .small(SMALL_HEAP_MEGABYTES)
                .options(List.of("-XX:MarkSweepDeadRatio=0"))
                .options(inheritedOptions());
    }

    private static Jvm jvm(Component component) {
        return Jvm.of(component.name().toLowerCase(Locale.ROOT), ChildMain.class)
                .arguments(component.name())
                .quiet();
    }

    /** Starts it without the settings in environment variables, except for the log level. */
    private static ChildProcess startIsolated(Jvm jvm) throws MeasurementException, InterruptedException {
        jvm.withoutEnvironment(name -> name.startsWith("HEREABOUTS_") && !name.equals("HEREABOUTS_LOG"));
        return awaitReady(jvm::start);
    }

    private static ChildProcess awaitReady(Supplier<ChildProcess> start)
            throws MeasurementException, InterruptedException {
        try {
            return start.get().awaitReady();
        } catch (IllegalStateException | UncheckedIOException e) {
            throw new MeasurementException(String.valueOf(e.getMessage()));
        }
    }
}
