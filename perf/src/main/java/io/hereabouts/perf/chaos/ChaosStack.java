package io.hereabouts.perf.chaos;

import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.chaos.ScheduledFault.Part;
import io.hereabouts.perf.harness.KafkaCluster;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Processes;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.postgis.PostgisMissingException;
import io.hereabouts.testkit.postgis.PrivateCluster;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.testkit.process.WallClock;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.writing.WorldTarget;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The system under the chaos test: Kafka, optionally PostGIS, a resolver, two routers and two edges, to which a
 * run adds other components. Each runs in its own process, so that it can be killed or paused. The edges admit only the
 * {@link BenchmarkUser}. Closing the stack ends all processes and deletes their data. Not thread-safe.
 */
final class ChaosStack implements AutoCloseable {

    static final int EDGES = 2;
    static final int ROUTERS = 2;
    static final int RESOLVERS = 2;
    static final int TRACKERS = 2;

    private static final Logger LOG = LoggerFactory.getLogger(ChaosStack.class);
    private static final String LOOPBACK = "127.0.0.1";

    private static final String ROLE = """
            {publish: [{topics: '#', about: anything}],
             subscribe: [{topics: ['#', '$hereabouts/events/#'], geofences: true}],
             permissions: [read-world, read-state]}
            """;

    private final Deque<AutoCloseable> started = new ArrayDeque<>();
    private final Map<Part, ChildProcess> processes = new ConcurrentHashMap<>();
    private final List<MqttAddress> addresses = new ArrayList<>();
    private final Map<String, String> settings = new HashMap<>(Map.of("mqtt.host", LOOPBACK, "http.port", "0"));
    private final List<String> jvmOptions;
    private final Path directory;
    private final KafkaCluster kafka;
    private final WallClock clock;
    private final Map<String, String> environment;
    private @Nullable PrivateCluster postgis;

    /**
     * The variable parts of a stack's setup.
     *
     * @param brokers the number of Kafka brokers; see {@link KafkaCluster}
     * @param withPostgis true to store the world model in PostGIS, false to keep it in memory
     * @param withSteppedClock true to run all JVMs on {@link #clock}, which needs libfaketime
     * @param brokerSettings additional settings for the Kafka brokers
     * @param settings additional settings for the processes of Hereabouts
     * @param jvmOptions additional options for the JVMs of those processes
     */
    record Layout(
            int brokers,
            boolean withPostgis,
            boolean withSteppedClock,
            Map<String, String> brokerSettings,
            Map<String, String> settings,
            List<String> jvmOptions) {

        Layout(int brokers, boolean withPostgis, boolean withSteppedClock) {
            this(brokers, withPostgis, withSteppedClock, Map.of(), Map.of(), List.of());
        }
    }

    private ChaosStack(SeededCity city, Layout layout, Progress progress)
            throws MeasurementException, InterruptedException {
        this.jvmOptions = layout.jvmOptions();
        settings.putAll(layout.settings());
        this.directory = keep(TempDirectory.create()).path();
        try {
            this.clock = new WallClock(directory);
            this.environment = layout.withSteppedClock() ? clock.environment() : Map.of();
            progress.line("starting Kafka");
            this.kafka = keep(KafkaCluster.start(directory, layout.brokers(), layout.brokerSettings(), environment));
            kafka.startAll();
            settings.putAll(kafka.stackSettings());
            startAll(city, layout.withPostgis(), progress);
        } catch (IOException | GeneralSecurityException | ExecutionException | WorldUnavailableException e) {
            close();
            throw new MeasurementException("the stack cannot be started", e);
        } catch (PostgisMissingException e) {
            close();
            throw new MeasurementException("no PostGIS can be started here, install it (Debian: postgresql,"
                    + " postgresql-postgis) or leave postgis out of --faults: " + e.getMessage());
        } catch (MeasurementException | RuntimeException | InterruptedException e) {
            close();
            throw e;
        }
    }

    /** Starts all processes, with the city as the world model, and returns when they are ready. */
    static ChaosStack start(SeededCity city, Layout layout, Progress progress)
            throws MeasurementException, InterruptedException {
        return new ChaosStack(city, layout, progress);
    }

    private void startAll(SeededCity city, boolean withPostgis, Progress progress)
            throws MeasurementException, InterruptedException, IOException, ExecutionException,
                    WorldUnavailableException, PostgisMissingException {
        if (withPostgis) {
            progress.line("starting PostGIS");
            postgis = keep(PrivateCluster.start());
            settings.put("world.kind", "postgis");
            settings.put("world.postgis.url", postgis.newDatabase("chaos"));
            settings.put("world.postgis.user", postgis.user());
            settings.put("world.postgis.password", "");
        }
        fill(city);
        wiring().applyRules(FleetCheck.devices(city));
        progress.line("starting a resolver, " + ROUTERS + " routers and " + EDGES + " edges");
        part(ScheduledFault.Kind.RESOLVER, 0, settings);
        for (int r = 0; r < ROUTERS; r++) {
            part(ScheduledFault.Kind.ROUTER, r, settings);
        }
        Path securityFile = BenchmarkUser.writeSecurityFile(directory, ROLE);
        for (int e = 0; e < EDGES; e++) {
            int port = Ports.free();
            Map<String, String> own = new HashMap<>(settings);
            own.put("mqtt.port", String.valueOf(port));
            own.put("edge.id", "edge-" + e);
            own.put("security.file", securityFile.toString());
            part(ScheduledFault.Kind.EDGE, e, own);
            addresses.add(new MqttAddress(LOOPBACK, port));
        }
    }

    /** Adds the resolvers that can take over from the first one. */
    void startMoreResolvers() throws MeasurementException, InterruptedException {
        for (int r = 1; r < RESOLVERS; r++) {
            part(ScheduledFault.Kind.RESOLVER, r, settings);
        }
    }

    void startTrackers() throws MeasurementException, InterruptedException {
        for (int t = 0; t < TRACKERS; t++) {
            part(ScheduledFault.Kind.TRACKER, t, settings);
        }
    }

    /** Adds a tracker and a console, and returns a client of the console's HTTP API. */
    Http startTrackerAndConsole() throws MeasurementException, InterruptedException {
        part(ScheduledFault.Kind.TRACKER, 0, settings);
        int port = Ports.free();
        Map<String, String> own = new HashMap<>(settings);
        own.put("console.port", String.valueOf(port));
        own.put("console.edge", "mqtt://" + LOOPBACK + ":" + addresses.get(0).port());
        part(ScheduledFault.Kind.CONSOLE, 0, own);
        return new Http(port);
    }

    /** Adds a source that polls an HTTP feed every two seconds. */
    void startSource(String url, String mapping) throws MeasurementException, InterruptedException, IOException {
        Path file = Files.writeString(directory.resolve("mapping.yaml"), mapping);
        part(ScheduledFault.Kind.SOURCE, 0, settings, url, "--mapping=" + file, "--every=2s");
    }

    private void fill(SeededCity city) throws WorldUnavailableException, InterruptedException, ExecutionException {
        Wiring wiring = wiring();
        try (TopicAdmin admin = new TopicAdmin(wiring.kafka(), wiring.topics())) {
            admin.create(wiring.topics().fixed());
        }
        try (WorldTarget world = wiring.worldTarget()) {
            for (PhysicalEntity entity : city.entities()) {
                world.upsert(entity);
            }
            world.finish();
        }
    }

    private void part(ScheduledFault.Kind kind, int index, Map<String, String> settings, String... arguments)
            throws MeasurementException, InterruptedException {
        Part part = new Part(kind, index);
        Map<String, String> own = new HashMap<>(settings);
        own.put("data", data(part.toString()).toString());
        processes.put(part, Processes.command(kind.toString(), List.of(arguments), own, jvmOptions, environment));
        started.push(() -> process(part).kill());
    }

    private <T extends AutoCloseable> T keep(T what) {
        started.push(what);
        return what;
    }

    /** Returns the MQTT address of each edge, in the order of the edges' indexes. */
    List<MqttAddress> addresses() {
        return List.copyOf(addresses);
    }

    /** Deletes the data directory of a resolver, router or edge. Its process must have ended. */
    void deleteData(Part part) throws MeasurementException {
        try {
            TempDirectory.delete(data(part.toString()));
        } catch (IOException e) {
            throw new MeasurementException("cannot delete the data of " + part, e);
        }
    }

    /**
     * Returns the data directory of a process. The directory does not exist if the process stores nothing.
     *
     * @param process a key of {@link #processes()}, such as {@code edge-0}
     */
    Path data(String process) {
        return directory.resolve(process);
    }

    /** Returns the most recently started process of this part. That process may have ended. */
    ChildProcess process(Part part) {
        return part.kind() == ScheduledFault.Kind.KAFKA
                ? kafka.brokers().get(part.index())
                : Objects.requireNonNull(processes.get(part), () -> "no " + part);
    }

    /** Returns all processes except PostGIS, by names such as {@code edge-0} and {@code kafka-1}. */
    SortedMap<String, ChildProcess> processes() {
        SortedMap<String, ChildProcess> all = new TreeMap<>();
        processes.forEach((part, process) -> all.put(part.toString(), process));
        List<ChildProcess> brokers = kafka.brokers();
        for (int id = 0; id < brokers.size(); id++) {
            all.put(KafkaCluster.name(id), brokers.get(id));
        }
        return all;
    }

    /** Returns the processes of Hereabouts, with the edges last. */
    List<Part> parts() {
        return processes.keySet().stream()
                .sorted(Comparator.comparing(part -> part.kind() == ScheduledFault.Kind.EDGE))
                .toList();
    }

    WallClock clock() {
        return clock;
    }

    KafkaCluster kafka() {
        return kafka;
    }

    /** Returns the wiring with which a client in this JVM can reach the stack's Kafka and world model. */
    Wiring wiring() {
        try {
            return Wiring.of(Settings.load(Optional.empty(), settings, Map.of()));
        } catch (InvalidSettingsException e) {
            throw new IllegalStateException("the generated settings of the stack are invalid", e);
        }
    }

    /** Restarts a part of Hereabouts whose process has ended, and returns when the new process is ready. */
    void restart(Part part) throws MeasurementException, InterruptedException {
        processes.put(part, Processes.restart(process(part)));
    }

    /** Stops all processes, including Kafka, and starts them again with the same data and the same heaps. */
    void restartAll() throws MeasurementException, InterruptedException {
        parts().forEach(part -> process(part).stop());
        kafka.brokers().forEach(ChildProcess::stop);
        startAgain();
    }

    /** Starts Kafka and all processes of Hereabouts, which must have ended, and returns when they are ready. */
    void startAgain() throws MeasurementException, InterruptedException {
        kafka.startAll();
        for (Part part : parts()) {
            restart(part);
        }
    }

    /** Returns the edge processes that are alive. */
    List<ChildProcess> edges() {
        return processes.entrySet().stream()
                .filter(e -> e.getKey().kind() == ScheduledFault.Kind.EDGE)
                .map(Map.Entry::getValue)
                .filter(ChildProcess::isAlive)
                .toList();
    }

    /**
     * Returns the PostGIS server that stores the world model.
     *
     * @throws IllegalStateException if the world model is in memory
     */
    PrivateCluster postgis() {
        PrivateCluster cluster = postgis;
        if (cluster == null) {
            throw new IllegalStateException("the world is in memory");
        }
        return cluster;
    }

    /**
     * Checks that all processes of Hereabouts are ready, and that Kafka's replicas are in sync.
     *
     * @return a description of the first problem found, or empty if the stack is healthy
     */
    Optional<String> problem() throws InterruptedException {
        for (Part part : processes.keySet()) {
            Optional<String> problem = problem(part);
            if (problem.isPresent()) {
                return problem;
            }
        }
        return kafka.problem();
    }

    private Optional<String> problem(Part part) throws InterruptedException {
        ChildProcess process = process(part);
        if (!process.isAlive()) {
            return Optional.of(part + " is not running");
        }
        try {
            HttpResponse<String> ready = new Http(process.port("http")).get("/health/ready");
            return ready.statusCode() == 200 ? Optional.empty() : Optional.of(part + ": " + ready.body());
        } catch (IOException e) {
            return Optional.of(part + " does not answer");
        }
    }

    @Override
    public void close() {
        while (!started.isEmpty()) {
            try {
                started.pop().close();
            } catch (Exception e) {
                LOG.warn("Cannot stop a part of the stack", e);
            }
        }
    }
}
