package io.hereabouts.system;

import io.hereabouts.bridge.Edge;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.console.Console;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.resolver.Resolver;
import io.hereabouts.resolver.ResolverConfig;
import io.hereabouts.router.Router;
import io.hereabouts.router.RouterConfig;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.ParentProcess;
import io.hereabouts.testkit.stack.TestStack;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The Kafka topics of a stack, and the components that tests start on them: in this process, which is cheaper, or
 * in child processes, which can be killed. {@link #close} stops the components in the reverse order of their start.
 */
class Cluster extends TestStack {

    static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);

    /** The hash is computed once, so that replacing the security file changes no user's password. */
    private static final String PASSWORD_HASH = Passwords.cheapHash("secret");

    final KafkaConnection kafka;
    final TopicCatalogue topics;

    final Path directory;

    /** Creates the Kafka topics with three partitions on the shared Kafka. */
    Cluster(Path directory) throws Exception {
        this(directory, 3);
    }

    /** Creates the Kafka topics on the shared Kafka. */
    Cluster(Path directory, int partitions) throws Exception {
        this(directory, TestKafka.shared(), partitions);
    }

    private Cluster(Path directory, TestKafka shared, int partitions) throws Exception {
        this(
                directory,
                shared.bootstrapServers(),
                new TopicCatalogue(shared.prefix(), partitions, (short) 1, Duration.ofDays(1)));
        add(shared);
    }

    /** Creates the Kafka topics on a Kafka that the test has started itself. */
    Cluster(Path directory, String bootstrapServers, TopicCatalogue topics) throws Exception {
        super(bootstrapServers, topics.retained());
        this.directory = directory;
        this.kafka = new KafkaConnection(bootstrapServers, TestKafka.CLIENT_SETTINGS);
        this.topics = topics;
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        }
    }

    /** Returns the descriptor of a neighborhood in {@link #CITY} that contains {@link #neighbor()}. */
    static String neighborhood() {
        return "{\"stages\":[{\"references\":[\"" + CITY.centralZone()
                + "\"],\"categories\":[\"zone\"],\"where\":{\"relation\":\"touches\"}}]}";
    }

    static String neighbor() {
        return "zone/" + (Integer.parseInt(CITY.centralZone().substring("zone/".length())) + 1);
    }

    /** Returns a new world model in memory with the entities of the city. */
    final InMemoryWorld newWorld(SeededCity city) throws Exception {
        InMemoryWorld world = add(new InMemoryWorld(ResolutionLimits.DEFAULT));
        world.apply(ChangeSet.upsert(city.entities()));
        return world;
    }

    /** Starts a resolver in this process, which removes no edge during a test. */
    final Resolver startResolver(InMemoryWorld world) throws Exception {
        return add(Resolver.launch(ResolverConfig.withDefaults(kafka, topics), world, meters));
    }

    /** Starts a resolver in this process, which removes edges that have been silent for {@code edgeExpiry}. */
    final Resolver startResolver(InMemoryWorld world, Duration edgeExpiry) throws Exception {
        return add(
                Resolver.launch(ResolverConfig.withDefaults(kafka, topics).withEdgeExpiry(edgeExpiry), world, meters));
    }

    /** Starts a router in this process, and waits until it runs. */
    final void startRouter() throws Exception {
        startRouter(UnaryOperator.identity());
    }

    final void startRouter(UnaryOperator<RouterConfig.Builder> options) throws Exception {
        add(Router.launch(options.apply(RouterConfig.builder(kafka, topics)).build(), meters))
                .awaitRunning(Duration.ofMinutes(2));
    }

    /** Starts an edge in this process. */
    final Edge startEdge(String id) {
        return startEdge(id, UnaryOperator.identity());
    }

    final Edge startEdge(String id, UnaryOperator<EdgeConfig.Builder> options) {
        EdgeConfig.Builder config =
                EdgeConfig.builder(EdgeId.of(id), kafka, topics).listen("127.0.0.1", 0);
        return add(Edge.launch(options.apply(config).build(), meters));
    }

    /**
     * Starts a resolver, a router and an edge in this process, as {@code hereabouts up} does.
     *
     * @param settings further settings, each as {@code key=value}
     */
    final EmbeddedStack startStack(List<PhysicalEntity> world, String... settings) throws Exception {
        return add(EmbeddedStack.launch(settings(settings), meters, world));
    }

    /**
     * Starts what {@link #startStack} starts, together with the HTTP server for its metrics, health checks and
     * administration. A console needs that server to list and disconnect clients.
     */
    final ServedStack startServedStack(List<PhysicalEntity> world, String... settings) throws Exception {
        StackSettings all = settings(settings);
        ProcessHealth health = EmbeddedStack.health();
        OpsEndpoint endpoint = add(OpsEndpoint.open(Settings.opsAddress(all), health));
        MeterRegistry both = new CompositeMeterRegistry(Clock.SYSTEM, List.of(endpoint.metrics(), meters));
        EmbeddedStack stack = add(EmbeddedStack.launch(all, both, world, health, line -> {}));
        stack.serve(endpoint);
        return new ServedStack(stack, endpoint.port(), both);
    }

    /**
     * The result of {@link #startServedStack}.
     *
     * @param metrics the registry for further components, which both the HTTP server and {@link #count} then see
     */
    record ServedStack(EmbeddedStack stack, int httpPort, MeterRegistry metrics) {}

    /** Starts what {@link #startServedStack} starts, and a tracker and a console. Their starts overlap. */
    final FullStack startFullStack(List<PhysicalEntity> world, String... settings) throws Exception {
        StackSettings all = settings(settings);
        ProcessHealth health = EmbeddedStack.healthWithTrackerAndConsole();
        OpsEndpoint endpoint = add(OpsEndpoint.open(Settings.opsAddress(all), health));
        MeterRegistry both = new CompositeMeterRegistry(Clock.SYSTEM, List.of(endpoint.metrics(), meters));
        EmbeddedStack stack = add(EmbeddedStack.launchWithTracker(all, both, world, health, line -> {}));
        stack.serve(endpoint);
        Console console = stack.startConsole(both);
        stack.awaitTracker();
        return new FullStack(stack.mqttPort(), console);
    }

    /** The result of {@link #startFullStack}. */
    record FullStack(int mqttPort, Console console) {}

    /**
     * Writes the security file, or replaces it atomically, and returns the setting that names it.
     *
     * @param yaml the file's content, in which {@code %1$s} stands for the hash of the password {@code secret}
     */
    final String secure(String yaml) throws IOException {
        Path next = Files.writeString(directory.resolve("next-security.yaml"), yaml.formatted(PASSWORD_HASH));
        return "security.file=" + Files.move(next, directory.resolve("security.yaml"), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Stores a document of rules, and returns when all running edges and trackers use it. */
    final void applyRules(String yaml) throws Exception {
        Wiring.of(settings()).applyRules(yaml);
    }

    /** Starts an edge in a child process, and does not wait until it is ready. */
    final ChildProcess startEdgeProcess(String id, String... settings) {
        return add(jvm("edge", settings)
                .settings(Map.of("edge.id", id, "data", directory.resolve(id)))
                .start());
    }

    /**
     * Starts a tracker in a child process, for a test that kills it. Its successor then takes over after 4 s instead of
     * 10 s. Does not wait until the tracker is ready.
     */
    final ChildProcess startTrackerToKill(String... settings) {
        return add(jvm("tracker", settings)
                .settings(Map.of(
                        "data", directory.resolve("victim"), "kafka.settings.consumer.session.timeout.ms", 4_000))
                .start());
    }

    /** Returns a command of the launcher, such as {@code tracker}, with the {@link #settings} of this cluster. */
    final Jvm jvm(String component, String... settings) {
        return Launcher.command(component).heap(256).settings(settingsByKey(settings));
    }

    /**
     * Returns the settings with which a component joins this cluster and listens on free ports.
     *
     * @param more further settings, each as {@code key=value}
     */
    final StackSettings settings(String... more) throws InvalidSettingsException {
        Map<String, String> settings = settingsByKey(more);
        TestKafka.CLIENT_SETTINGS.forEach((key, value) -> settings.put("kafka.settings." + key, value));
        return Settings.load(Optional.empty(), settings, Map.of());
    }

    final Map<String, String> settingsByKey(String... more) {
        Map<String, String> settings = new HashMap<>(Map.of(
                "kafka.bootstrap-servers",
                kafka.bootstrapServers(),
                // Many stacks share the cores and the broker, and a pause of theirs must not cause a failover.
                "kafka.settings.consumer.session.timeout.ms",
                "10000",
                "topics.prefix",
                topics.prefix(),
                "topics.partitions",
                String.valueOf(topics.partitions()),
                "data",
                directory.resolve("data").toString(),
                "mqtt.port",
                "0",
                "http.port",
                "0",
                "console.port",
                "0"));
        settings.putAll(ParentProcess.parseSettings(List.of(more)));
        return settings;
    }
}
