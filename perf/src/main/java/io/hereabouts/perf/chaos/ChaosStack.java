package io.hereabouts.perf.chaos;

import io.hereabouts.launcher.Component.Kind;
import io.hereabouts.launcher.Wiring;
import io.hereabouts.launcher.WorldTarget;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.chaos.Step.Part;
import io.hereabouts.perf.harness.KafkaCluster;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Processes;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.replay.mqtt.MqttAddress;
import io.hereabouts.resolver.world.WorldUnavailableException;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.postgis.PostgisMissingException;
import io.hereabouts.testkit.postgis.PrivateCluster;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayDeque;
import java.util.ArrayList;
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
 * Kafka, perhaps PostGIS, a resolver, routers and edges, each a process of its own. Everything ends when it is closed.
 * For one thread.
 */
final class ChaosStack implements AutoCloseable {

    static final int EDGES = 2;
    static final int ROUTERS = 2;

    private static final Logger LOG = LoggerFactory.getLogger(ChaosStack.class);
    private static final String LOOPBACK = "127.0.0.1";

    /** Shorter than what is usual, so that a fault takes less of the run. */
    private static final String SESSION_TIMEOUT = "6s";

    private final Deque<AutoCloseable> started = new ArrayDeque<>();
    private final Map<Part, ChildProcess> processes = new ConcurrentHashMap<>();
    private final List<MqttAddress> addresses = new ArrayList<>();
    private final Map<String, String> settings =
            new HashMap<>(Map.of("router.session-timeout", SESSION_TIMEOUT, "mqtt.host", LOOPBACK, "http.port", "0"));
    private final Path directory;
    private final KafkaCluster kafka;
    private @Nullable PrivateCluster postgis;

    /**
     * What a stack consists of.
     *
     * @param brokers see {@link KafkaCluster}
     * @param withPostgis whether the world is in PostGIS instead of memory
     * @param brokerSettings on top of the usual ones
     */
    record Layout(int brokers, boolean withPostgis, Map<String, String> brokerSettings) {}

    private ChaosStack(SeededCity city, Layout layout, Progress progress)
            throws MeasurementException, InterruptedException {
        this.directory = keep(TempDirectory.create()).path();
        try {
            progress.line("starting Kafka");
            this.kafka = keep(KafkaCluster.start(directory, layout.brokers(), layout.brokerSettings()));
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

    /** Starts all of it, with the city as its world. */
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
        settings.put(
                "devices.file",
                Files.writeString(directory.resolve("devices.yaml"), Fleet.devices(city))
                        .toString());
        progress.line("starting a resolver, " + ROUTERS + " routers and " + EDGES + " edges");
        part(Step.Kind.RESOLVER, 0, Kind.RESOLVER, settings);
        for (int r = 0; r < ROUTERS; r++) {
            part(Step.Kind.ROUTER, r, Kind.ROUTER, settings);
        }
        for (int e = 0; e < EDGES; e++) {
            int port = Ports.free();
            Map<String, String> own = new HashMap<>(settings);
            own.put("mqtt.port", String.valueOf(port));
            own.put("edge.id", "edge-" + e);
            part(Step.Kind.EDGE, e, Kind.EDGE, own);
            addresses.add(new MqttAddress(LOOPBACK, port));
        }
    }

    private void fill(SeededCity city) throws WorldUnavailableException, InterruptedException, ExecutionException {
        Wiring wiring = wiring();
        try (TopicAdmin admin = new TopicAdmin(wiring.kafka(), wiring.topics())) {
            admin.create(wiring.topics().fixed());
        }
        try (WorldTarget world = WorldTarget.open(wiring.settings(), wiring)) {
            for (PhysicalEntity entity : city.entities()) {
                world.upsert(entity);
            }
            world.finish();
        }
    }

    private void part(Step.Kind kind, int index, Kind component, Map<String, String> settings)
            throws MeasurementException, InterruptedException {
        Part part = new Part(kind, index);
        Map<String, String> own = new HashMap<>(settings);
        own.put("data", data(part.toString()).toString());
        processes.put(part, Processes.part(component, own));
        started.push(() -> process(part).kill());
    }

    private <T extends AutoCloseable> T keep(T what) {
        started.push(what);
        return what;
    }

    /** The MQTT listener of each edge. */
    List<MqttAddress> addresses() {
        return List.copyOf(addresses);
    }

    /** Deletes the data directory of a part whose process has ended. */
    void deleteData(Part part) throws MeasurementException {
        try {
            TempDirectory.delete(data(part.toString()));
        } catch (IOException e) {
            throw new MeasurementException("cannot delete the data of " + part, e);
        }
    }

    /** The data directory of one of the {@link #processes}; there is none if it stores nothing. */
    Path data(String process) {
        return directory.resolve(process);
    }

    /** The process that was started last for this part. */
    ChildProcess process(Part part) {
        return part.kind() == Step.Kind.KAFKA
                ? kafka.brokers().get(part.index())
                : Objects.requireNonNull(processes.get(part), () -> "no " + part);
    }

    /** All but PostGIS, by name. */
    SortedMap<String, ChildProcess> processes() {
        SortedMap<String, ChildProcess> all = new TreeMap<>();
        processes.forEach((part, process) -> all.put(part.toString(), process));
        List<ChildProcess> brokers = kafka.brokers();
        for (int id = 0; id < brokers.size(); id++) {
            all.put(KafkaCluster.name(id), brokers.get(id));
        }
        return all;
    }

    KafkaCluster kafka() {
        return kafka;
    }

    /** How its processes reach Kafka and the world. */
    Wiring wiring() {
        try {
            return Wiring.of(Settings.load(Optional.empty(), settings, Map.of()));
        } catch (InvalidSettingsException e) {
            throw new IllegalStateException("the settings are our own", e);
        }
    }

    /** Starts a resolver, router or edge again after its process has ended; returns when it is ready. */
    void restart(Part part) throws MeasurementException, InterruptedException {
        processes.put(part, Processes.restart(process(part)));
    }

    /** The edges that run. */
    List<ChildProcess> edges() {
        return processes.entrySet().stream()
                .filter(e -> e.getKey().kind() == Step.Kind.EDGE)
                .map(Map.Entry::getValue)
                .filter(ChildProcess::isAlive)
                .toList();
    }

    /** The database of the world. */
    PrivateCluster postgis() {
        PrivateCluster cluster = postgis;
        if (cluster == null) {
            throw new IllegalStateException("the world is in memory");
        }
        return cluster;
    }

    /** What is wrong with any process; empty if all of them do their work. */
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
                LOG.warn("something did not close", e);
            }
        }
    }
}
