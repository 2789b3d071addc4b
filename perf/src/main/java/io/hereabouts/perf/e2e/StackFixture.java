package io.hereabouts.perf.e2e;

import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Processes;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Launcher;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;

/**
 * The stack that an end-to-end benchmark measures: either a stack that this fixture starts, or an <em>external</em>
 * stack that is already running. The fixture also starts additional edges on request. Closing it
 * kills every process that it started. Not thread-safe.
 */
final class StackFixture implements AutoCloseable {

    private static final String NAME = "stack";
    private static final String LOOPBACK = "127.0.0.1";
    private static final Duration ACCEPTED_WITHIN = Duration.ofSeconds(60);
    private static final long RETRY_NANOS = 250_000_000;
    private static final Duration TRACKER_TIMEOUT = Duration.ofMinutes(5);

    private final Started started = new Started();
    private final TempDirectory directory;
    private final Map<String, String> settings;
    private final Progress progress;
    private final MeasuredBroker edge;
    private final boolean isExternal;

    private StackFixture(
            StackOptions options,
            Path launcher,
            Map<String, String> environment,
            TempDirectory directory,
            Progress progress)
            throws MeasurementException, InvalidSettingsException, InterruptedException {
        this.directory = directory;
        this.progress = progress;
        this.settings = new HashMap<>(options.settings());
        this.isExternal = options.kafka() != null;
        if (options.kafka() != null) {
            settings.put("kafka.bootstrap-servers", options.kafka());
            this.edge = new MeasuredBroker(
                    NAME, options.edge().address(), options.edge().login(), Optional::empty);
            return;
        }
        progress.line("starting " + launcher + " up");
        settings.put("data", directory.path().resolve("up").toString());
        ChildProcess up = started.add(Processes.launch(launcher, "up", settings)
                .environment(environment)
                .settings(Map.of("kafka.port", 0, "mqtt.port", 0, "http.port", 0, "console.port", 0))
                .start());
        try {
            Processes.awaitReady(up);
            settings.put("kafka.bootstrap-servers", LOOPBACK + ":" + up.port("kafka"));
            Wiring wiring = wiring();
            Admin admin = started.add(Admin.create(wiring.kafka().base("hereabouts-perf")));
            this.edge = new MeasuredBroker(NAME, broker(up).address(), null, () -> {
                awaitTracker(admin, wiring.topics());
                return Optional.of(up.cpuTime());
            });
        } catch (InvalidSettingsException | RuntimeException e) {
            started.close();
            throw e;
        }
    }

    /**
     * Waits until the tracker has processed all publications. It does not slow publishers down, so its backlog would
     * otherwise take CPU time from the next round.
     */
    private static void awaitTracker(Admin admin, TopicCatalogue topics) {
        long deadline = System.nanoTime() + TRACKER_TIMEOUT.toNanos();
        try {
            while (new ConsumerGroups(admin).lag(topics.trackerGroup(), topics.publications()) > 0) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IllegalStateException(
                            "the tracker has not caught up within " + TRACKER_TIMEOUT.toMinutes() + " min");
                }
                TimeUnit.NANOSECONDS.sleep(RETRY_NANOS);
            }
        } catch (ExecutionException e) {
            throw new IllegalStateException("cannot read the lag of the tracker", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Starts {@code hereabouts up} through the launcher, or uses the running stack that the options name.
     *
     * @throws MeasurementException if the stack does not start, or other clients are publishing to the running stack
     */
    static StackFixture open(StackOptions options, Progress progress)
            throws MeasurementException, InterruptedException {
        return open(options, Processes.launcher(), Map.of(), progress);
    }

    /** Starts {@code up} through the launcher of another installation. */
    static StackFixture ofRelease(Path launcher, Progress progress) throws MeasurementException, InterruptedException {
        return open(new StackOptions(), launcher, Map.of(), progress);
    }

    /** Starts {@code up} with these settings, and with these additional environment variables. */
    static StackFixture start(Map<String, String> settings, Map<String, String> environment, Progress progress)
            throws MeasurementException, InterruptedException {
        StackOptions options = new StackOptions();
        options.settings().putAll(settings);
        return open(options, Processes.launcher(), environment, progress);
    }

    private static StackFixture open(
            StackOptions options, Path launcher, Map<String, String> environment, Progress progress)
            throws MeasurementException, InterruptedException {
        TempDirectory directory = TempDirectory.create();
        try {
            StackFixture fixture = new StackFixture(options, launcher, environment, directory, progress);
            if (fixture.isExternal()) {
                ForeignTraffic.requireNone(fixture.wiring());
            }
            return fixture;
        } catch (InvalidSettingsException e) {
            directory.close();
            throw new MeasurementException("invalid settings", e);
        } catch (MeasurementException | InterruptedException | RuntimeException e) {
            directory.close();
            throw e;
        }
    }

    /** Returns whether the stack was already running, and therefore keeps running after this fixture is closed. */
    boolean isExternal() {
        return isExternal;
    }

    MeasuredBroker edge() {
        return edge;
    }

    /**
     * Returns the stack's settings, including the address of its Kafka. Environment variables apply only to a stack
     * that was already running.
     */
    StackSettings settings() throws InvalidSettingsException {
        return Settings.load(Optional.empty(), settings, isExternal ? System.getenv() : Map.of());
    }

    /** Returns the wiring with which a client in this JVM can reach the stack's Kafka and world model. */
    Wiring wiring() throws InvalidSettingsException {
        return Wiring.of(settings());
    }

    /**
     * Subscribes to a neighborhood repeatedly, for up to a minute, until the edge accepts it. Writes to the world model
     * can reach the resolver with a delay, and until then a descriptor that refers to the new entities is refused.
     */
    void awaitAccepted(String clientId, String descriptor) throws MeasurementException, InterruptedException {
        long begin = System.nanoTime();
        String topic = "perf/" + clientId;
        try (MqttTestClient client = edge.connect(clientId, m -> {})) {
            Ack answer = MqttClients.await("subscribe", client.subscribeAsync(topic, 0, descriptor, "world"));
            while (answer.refused()) {
                if (System.nanoTime() - begin > ACCEPTED_WITHIN.toNanos()) {
                    throw new MeasurementException(
                            "the edge refuses a subscription to the entities of this run: " + answer.reason());
                }
                TimeUnit.NANOSECONDS.sleep(RETRY_NANOS);
                answer = MqttClients.await("subscribe", client.subscribeAsync(topic, 0, descriptor, "world"));
            }
        }
    }

    /** Starts further edges of the stack. They run without the optimizing compiler, so they are warm in seconds. */
    List<ChildProcess> startEdges(int count) throws MeasurementException, InterruptedException {
        progress.line("starting " + count + " edges");
        List<ChildProcess> edges = new ArrayList<>();
        for (int e = 0; e < count; e++) {
            Map<String, String> own = new HashMap<>(settings);
            own.putAll(Map.of(
                    "edge.id",
                    "edge-" + e,
                    "data",
                    directory.path().resolve("edge-" + e).toString(),
                    "mqtt.port",
                    "0",
                    "http.port",
                    "0"));
            edges.add(started.add(Processes.launch(Processes.launcher(), "edge", own)
                    .options(List.of(Launcher.JAVA_OPTIONS))
                    .start()));
        }
        for (ChildProcess each : edges) {
            Processes.awaitReady(each);
        }
        return edges;
    }

    /** Returns the MQTT listener of a process that a fixture has started. */
    static MeasuredBroker broker(ChildProcess edge) throws InterruptedException {
        return new MeasuredBroker(
                NAME, new MqttAddress(LOOPBACK, edge.port("mqtt")), null, () -> Optional.of(edge.cpuTime()));
    }

    /** Returns the size on disk of each Kafka topic of a stack that this fixture has started. */
    SortedMap<String, Long> bytesByKafkaTopic() throws MeasurementException, InterruptedException {
        SortedMap<String, Long> bytes = new TreeMap<>();
        try (Admin admin = Admin.create(wiring().kafka().base("hereabouts-perf"))) {
            List<Integer> brokers =
                    admin.describeCluster().nodes().get().stream().map(Node::id).toList();
            admin.describeLogDirs(brokers).allDescriptions().get().values().stream()
                    .flatMap(directories -> directories.values().stream())
                    .forEach(each -> each.replicaInfos()
                            .forEach(
                                    (partition, replica) -> bytes.merge(partition.topic(), replica.size(), Long::sum)));
        } catch (ExecutionException | InvalidSettingsException e) {
            throw new MeasurementException("cannot read the sizes of the Kafka topics", e);
        }
        return bytes;
    }

    @Override
    public void close() {
        started.close();
        directory.close();
    }
}
