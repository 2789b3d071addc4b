package io.hereabouts.cli.launcher;

import io.hereabouts.bridge.Edge;
import io.hereabouts.cli.damage.KafkaDirectory;
import io.hereabouts.console.Console;
import io.hereabouts.field.FieldConfig;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.resolver.Resolver;
import io.hereabouts.router.Routers;
import io.hereabouts.rules.store.RulesFile;
import io.hereabouts.runtime.kafka.DurableTopics;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.OutageLog;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.registry.SchemaRegistry;
import io.hereabouts.runtime.release.DirectoryStamp;
import io.hereabouts.runtime.release.ProcessRegistration;
import io.hereabouts.runtime.release.ReleasesTopic;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.tracker.Tracker;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.writing.WorldTarget;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a whole stack in one process: Kafka (unless the settings name an external one), the world model, a router,
 * optionally a tracker, a resolver and an edge. They are started in this order and closed in reverse. If a step fails,
 * everything that was started is closed again. The stack stores its data in the directory of the setting {@code data},
 * and never deletes it.
 */
public final class EmbeddedStack implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedStack.class);
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    /**
     * The time within which a tracker usually starts. Only after this time is the user told what the tracker is waiting
     * for.
     */
    private static final Duration SILENT_WAIT = Duration.ofSeconds(20);

    private final Started started = new Started();
    private final Wiring wiring;
    private final WorldSource world;
    private final Optional<Tracker> tracker;
    private final Edge edge;
    private final Services services;
    private final ProcessHealth health;
    private final Consumer<String> progress;

    private EmbeddedStack(
            StackSettings settings,
            MeterRegistry metrics,
            List<PhysicalEntity> entities,
            ProcessHealth health,
            Consumer<String> progress,
            boolean withTracker)
            throws StartException {
        this.health = health;
        this.progress = progress;
        try {
            step("settings", () -> requireOrdinary(settings));
            started.add(step("stack", () -> DataDirectoryLock.acquire(settings.data())));
            step("stack", () -> {
                DataDirectoryLock.requireRestored(settings.data());
                return settings;
            });
            step("edge", () -> {
                Edge.checkPortsAndFiles(settings);
                return settings;
            });
            progress.accept(settings.kafka()
                    .bootstrapServers()
                    .map(at -> "connecting to Kafka at " + at)
                    .orElse("starting Kafka"));
            String servers = step("Kafka", () -> kafka(settings));
            this.wiring = step("Kafka topics", () -> wiring(settings, servers));
            step("Kafka topics", this::topics);
            started.add(step("release", () -> ProcessRegistration.start(wiring.releases(), "up")));
            step("rules", this::storeRulesFile);
            if (!entities.isEmpty()) {
                step("import", () -> write(entities));
            }
            progress.accept("loading the world model");
            this.services = new Services(wiring, health, started);
            PostgisMove move =
                    new PostgisMove(wiring, settings.kafka().bootstrapServers().isEmpty(), progress);
            this.world = step("world model", () -> services.world(START_TIMEOUT, metrics, Optional.of(move)));
            progress.accept("starting the resolver and the router");
            // The router, the tracker and the resolver join their consumer groups and load their state concurrently.
            Routers router = step("router", () -> services.router(metrics));
            this.tracker = withTracker ? Optional.of(launchTracker(metrics)) : Optional.empty();
            Resolver resolver = step("resolver", () -> services.resolver(world, metrics));
            step("resolver", () -> {
                Services.awaitReady(resolver, START_TIMEOUT);
                return resolver;
            });
            step("router", () -> {
                router.awaitRunning(START_TIMEOUT);
                return router;
            });
            progress.accept("starting the edge");
            this.edge = step("edge", () -> services.edge(metrics));
            started.add(new OutageLog(services.dependencies(), health));
        } catch (StartException e) {
            started.close();
            throw e;
        }
    }

    /**
     * Starts the stack, and returns when MQTT clients can connect.
     *
     * @throws StartException with the name of the step that failed
     */
    public static EmbeddedStack launch(StackSettings settings, MeterRegistry metrics) throws StartException {
        return launch(settings, metrics, List.of());
    }

    /**
     * Starts the stack, and adds these entities to the world model before any client can subscribe.
     *
     * @throws StartException with the name of the step that failed
     */
    public static EmbeddedStack launch(StackSettings settings, MeterRegistry metrics, List<PhysicalEntity> entities)
            throws StartException {
        return launch(settings, metrics, entities, health(), line -> {});
    }

    /**
     * Starts the stack with these entities added to the world model, and reports on the start while it runs.
     *
     * @param health a result of {@link #health} or {@link #healthWithTrackerAndConsole}; each component is registered
     *     with it when it starts
     * @param progress receives a line for each major step, such as "starting Kafka"
     */
    public static EmbeddedStack launch(
            StackSettings settings,
            MeterRegistry metrics,
            List<PhysicalEntity> entities,
            ProcessHealth health,
            Consumer<String> progress)
            throws StartException {
        return new EmbeddedStack(settings, metrics, entities, health, progress, /* withTracker= */ false);
    }

    /**
     * Starts the stack like {@link #launch(StackSettings, MeterRegistry, List, ProcessHealth, Consumer)}, and a tracker
     * along with it, which is quicker than a later {@link #startTracker}. Call {@link #awaitTracker} to wait until the
     * tracker runs.
     */
    public static EmbeddedStack launchWithTracker(
            StackSettings settings,
            MeterRegistry metrics,
            List<PhysicalEntity> entities,
            ProcessHealth health,
            Consumer<String> progress)
            throws StartException {
        return new EmbeddedStack(settings, metrics, entities, health, progress, /* withTracker= */ true);
    }

    /**
     * Creates the health checks for a stack that has yet to start. They report "not ready" until all its components
     * run.
     */
    public static ProcessHealth health() {
        return new ProcessHealth(List.of(WorldSource.NAME, "resolver", "router", "edge"));
    }

    /** Creates health checks like {@link #health}, which also wait for a tracker and a console. */
    public static ProcessHealth healthWithTrackerAndConsole() {
        ProcessHealth health = health();
        health.starting("tracker", "has not started");
        health.starting("console", "has not started");
        return health;
    }

    /**
     * Starts a tracker on this stack's world model, and returns when it runs. There is no timeout, because restoring a
     * large state can take very long. The tracker is closed with the stack. Its timers run only after {@link #serve}
     * has been called.
     */
    public Tracker startTracker(MeterRegistry metrics) throws StartException {
        return awaitRunning(launchTracker(metrics));
    }

    /** Waits, without a timeout, until the tracker of {@link #launchWithTracker} runs. */
    public void awaitTracker() throws StartException {
        awaitRunning(tracker.orElseThrow());
    }

    private Tracker launchTracker(MeterRegistry metrics) throws StartException {
        health.starting("tracker", "is starting");
        progress.accept("starting the tracker");
        return step("tracker", () -> services.tracker(world, metrics));
    }

    private Tracker awaitRunning(Tracker launched) throws StartException {
        return step("tracker", () -> {
            Services.awaitRunning(launched, SILENT_WAIT, reason -> progress.accept("tracker: " + reason));
            return launched;
        });
    }

    /**
     * Starts a console for this stack's world model and edge, and returns when it listens. It is closed with the stack.
     */
    public Console startConsole(MeterRegistry metrics) throws StartException {
        return step("console", () -> services.console(world, edge.ports(), metrics));
    }

    public Map<MqttListener, Integer> mqttPorts() {
        return edge.ports();
    }

    /** Returns the port of the first MQTT listener. */
    public int mqttPort() {
        return edge.port();
    }

    /** Returns the bootstrap servers of the Kafka in use, as {@code host:port}. */
    public String kafkaServers() {
        return wiring.kafka().bootstrapServers();
    }

    /** Returns a stage that completes with the reason if the edge stops by itself; see {@link Edge#end}. */
    public CompletionStage<String> end() {
        return edge.end();
    }

    /** Adds the HTTP routes of the edge ({@link Edge#serve}) and of the {@link SchemaRegistry} to the endpoint. */
    public void serve(OpsEndpoint endpoint) {
        edge.serve(endpoint);
        services.serveSchemaRegistry(endpoint);
    }

    /** Returns the configurations with which the components were started. */
    public Wiring wiring() {
        return wiring;
    }

    /** Makes the health check report that the process is stopping, and then stops all components. */
    @Override
    public void close() {
        health.stopping();
        started.close();
    }

    private static StackSettings requireOrdinary(StackSettings settings) throws InvalidSettingsException {
        if (settings.edge().mode() == StackSettings.Mode.FIELD) {
            throw new IllegalArgumentException("edge.mode is 'field'; run a field edge with 'hereabouts edge'");
        }
        FieldConfig.requireUnused(settings);
        return settings;
    }

    private String kafka(StackSettings settings) throws Exception {
        if (settings.kafka().bootstrapServers().isPresent()) {
            return settings.kafka().bootstrapServers().get();
        }
        Path directory = EmbeddedKafka.directoryIn(settings.data());
        checkForDeletedStores(settings);
        KafkaDirectory.prepareForStart(directory, Settings.topics(settings));
        DirectoryStamp.write(settings.data());
        started.add(() -> KafkaDirectory.recordChecksums(directory));
        EmbeddedKafka kafka =
                started.add(EmbeddedKafka.launch(directory, settings.kafka().port()));
        return kafka.bootstrapServers();
    }

    /** Refuses a used data directory that has lost all of Kafka's files. A lost history causes only a warning. */
    private static void checkForDeletedStores(StackSettings settings) throws IOException {
        Path data = settings.data();
        Path kafka = EmbeddedKafka.directoryIn(data).toAbsolutePath();
        Path tracker = data.resolve("tracker").toAbsolutePath();
        if (KafkaDirectory.isUnused(kafka) && Files.exists(tracker)) {
            throw new IOException(kafka + " is missing or empty, although this data directory was used before."
                    + " Restore a backup (see 'Backup' in the operations guide), or delete " + tracker
                    + " too, to start with an empty Kafka");
        }
        Path history = data.resolve("history/history.db").toAbsolutePath();
        if (settings.world().kind() != StackSettings.Kind.POSTGIS
                && !Files.exists(history)
                && Files.exists(history.getParent())) {
            LOG.warn(
                    "{} is missing, so the history begins with the messages that Kafka still has. To get the older"
                            + " history back, see 'Backup' in the operations guide",
                    history);
        }
    }

    private static Wiring wiring(StackSettings settings, String servers) throws Exception {
        KafkaConnection kafka = Settings.kafka(settings, servers);
        TopicCatalogue topics = ExistingTopics.read(kafka, settings);
        new ReleasesTopic(kafka, topics).checkForWriting();
        ExistingTopics.requirePartitions(settings, topics);
        return Wiring.of(settings, kafka, topics);
    }

    private List<String> topics() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(wiring.kafka(), wiring.topics())) {
            List<TopicSpec> fixed = admin.currentCatalogue().fixed();
            List<String> created = admin.create(fixed);
            DurableTopics.apply(wiring.kafka(), wiring.topics(), LOG::warn);
            admin.applyRetention(
                    admin.installed().stream()
                            .filter(topic -> !created.contains(topic.name()))
                            .toList(),
                    wiring.settings().topics().retention().isPresent());
            List<String> problems = admin.check(fixed.stream()
                    .filter(topic -> !created.contains(topic.name()))
                    .toList());
            if (!problems.isEmpty()) {
                throw new IllegalStateException(String.join("; ", problems));
            }
            // On the embedded Kafka, an earlier 'up' gets the clearer refusal of WorldIdentity instead.
            if (wiring.settings().kafka().bootstrapServers().isPresent()) {
                admin.lockOutEarlierReleases();
            }
            return created;
        }
    }

    /** Stores {@code rules.file} before the tracker starts. The edge, which starts last, stores later changes. */
    private Optional<RulesFile> storeRulesFile() throws InvalidSettingsException {
        Optional<RulesFile> file = RulesFile.of(wiring.settings(), Settings.descriptorLimits(wiring.settings()));
        file.ifPresent(each ->
                each.copyTo(wiring.kafka(), wiring.topics(), outcome -> {}).close());
        return file;
    }

    private int write(List<PhysicalEntity> entities) throws WorldUnavailableException {
        try (WorldTarget target = wiring.worldTarget()) {
            for (PhysicalEntity entity : entities) {
                target.upsert(entity);
            }
            target.finish();
        }
        return entities.size();
    }

    private static <T> T step(String name, Callable<T> start) throws StartException {
        long begin = System.nanoTime();
        try {
            T result = start.call();
            LOG.info("{} after {} ms", name, (System.nanoTime() - begin) / 1_000_000);
            return result;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartException(name, e);
        } catch (Exception e) {
            throw new StartException(name, e);
        }
    }
}
