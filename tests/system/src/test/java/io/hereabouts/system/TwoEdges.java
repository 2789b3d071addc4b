package io.hereabouts.system;

import io.hereabouts.bridge.Edge;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.resolver.Resolver;
import io.hereabouts.resolver.ResolverConfig;
import io.hereabouts.router.Router;
import io.hereabouts.router.RouterConfig;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;

/** A fixture with a resolver, a router and the edges east and west. A proxy is in front of east. */
final class TwoEdges implements AutoCloseable {

    static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);

    /**
     * The default expiry of silent edges. It is shorter than the heartbeat interval, so a live edge survives only by
     * answering the resolver's probe.
     */
    static final Duration EXPIRY = Duration.ofSeconds(3);

    final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    final KafkaConnection kafka;
    final TopicCatalogue topics;
    final InMemoryWorld world;
    final Edge east;
    final Edge west;
    /** The proxy through which clients can connect to east. */
    final FaultProxy proxy;

    private final Started started = new Started();
    private final Path directory;

    TwoEdges(Path directory) throws Exception {
        this(directory, EXPIRY);
    }

    /**
     * Starts all components.
     *
     * @param expiry the time after which the resolver removes a silent edge
     */
    TwoEdges(Path directory, Duration expiry) throws Exception {
        this.directory = directory;
        try {
            TestKafka broker = started.add(TestKafka.shared());
            kafka = new KafkaConnection(broker.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
            topics = new TopicCatalogue(broker.prefix(), 3, (short) 1, Duration.ofDays(1));
            try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
                admin.create(topics.fixed());
            }
            Router router = started.add(
                    Router.launch(RouterConfig.builder(kafka, topics).build(), meters));
            world = started.add(new InMemoryWorld(ResolutionLimits.DEFAULT));
            world.apply(ChangeSet.upsert(CITY.entities()));
            started.add(
                    Resolver.launch(ResolverConfig.withDefaults(kafka, topics).withEdgeExpiry(expiry), world, meters));
            east = started.add(edge("east", kafka));
            west = started.add(edge("west", kafka));
            proxy = started.add(FaultProxy.to("127.0.0.1", east.port()));
            router.awaitRunning(Duration.ofMinutes(1));
        } catch (Exception e) {
            started.close();
            throw e;
        }
    }

    /** Starts another edge in this process, which reaches Kafka through the given connection. */
    Edge edge(String id, KafkaConnection by) {
        return Edge.launch(
                EdgeConfig.builder(EdgeId.of(id), by, topics)
                        .listen("127.0.0.1", 0)
                        .build(),
                meters);
    }

    /** Starts another edge in a child process. */
    ChildProcess process(String id) {
        return started.add(ComponentMain.edge(kafka, topics, id, 0, directory.resolve(id)));
    }

    <T extends AutoCloseable> T add(T what) {
        return started.add(what);
    }

    /** Returns the descriptor of a neighborhood that contains {@link #neighbor()}. */
    static String neighborhood() {
        return "{\"stages\":[{\"references\":[\"" + CITY.centralZone()
                + "\"],\"categories\":[\"zone\"],\"where\":{\"relation\":\"touches\"}}]}";
    }

    static String neighbor() {
        return "zone/" + (Integer.parseInt(CITY.centralZone().substring("zone/".length())) + 1);
    }

    double count(String name, String... tags) {
        return meters.find(name).tags(tags).counters().stream()
                .mapToDouble(Counter::count)
                .sum();
    }

    @Override
    public void close() {
        started.close();
    }
}
