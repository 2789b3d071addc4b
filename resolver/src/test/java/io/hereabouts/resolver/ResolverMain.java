package io.hereabouts.resolver;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.memory.InMemoryWorld;
import io.hereabouts.world.postgis.PostgisConnection;
import io.hereabouts.world.postgis.PostgisWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;

/** Runs a resolver in a child process. */
final class ResolverMain {

    static final long SEED = 11;
    static final int SENSORS = 3_000;

    private ResolverMain() {}

    /** Starts a resolver process for these Kafka topics, with the in-memory {@link #world()}. */
    static ChildProcess start(KafkaConnection kafka, TopicCatalogue topics, Duration linger, Duration sessionTimeout) {
        return start(kafka, topics, linger, sessionTimeout, List.of());
    }

    /** Starts a resolver process for these Kafka topics, with the world model in the given database. */
    static ChildProcess start(
            KafkaConnection kafka,
            TopicCatalogue topics,
            Duration linger,
            Duration sessionTimeout,
            TestPostgis.Database database) {
        return start(
                kafka, topics, linger, sessionTimeout, List.of(database.url(), database.user(), database.password()));
    }

    private static ChildProcess start(
            KafkaConnection kafka,
            TopicCatalogue topics,
            Duration linger,
            Duration sessionTimeout,
            List<String> database) {
        return Jvm.of("resolver", ResolverMain.class)
                .small(256)
                .arguments(kafka.bootstrapServers(), topics.prefix(), topics.partitions(), linger, sessionTimeout)
                .arguments(database.toArray())
                .start();
    }

    /** Returns an in-memory world model with a seeded city that never changes. */
    static WorldModel world() {
        InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
        world.apply(ChangeSet.upsert(TestCity.entities(SEED, SENSORS)));
        return world;
    }

    /** Opens the world model in a PostGIS database. */
    static PostgisWorld world(String url, String user, String password) throws WorldUnavailableException {
        return PostgisWorld.open(PostgisConnection.of(url, user, password), ResolutionLimits.DEFAULT);
    }

    /**
     * Runs a resolver until the process ends. The arguments are the bootstrap servers, topic prefix, number of
     * partitions, linger time and session timeout, optionally followed by the URL, user and password of a database.
     */
    public static void main(String[] args) throws Exception {
        KafkaConnection kafka = KafkaConnection.to(args[0]);
        TopicCatalogue topics = new TopicCatalogue(args[1], Integer.parseInt(args[2]), (short) 1, Duration.ofDays(1));
        ResolverConfig config = ResolverConfig.withDefaults(kafka, topics)
                .withLinger(Duration.parse(args[3]))
                .withSessionTimeout(Duration.parse(args[4]));
        WorldModel world = args.length > 5 ? world(args[5], args[6], args[7]) : world();
        Resolver.launch(config, world, new SimpleMeterRegistry());
        Thread.currentThread().join();
    }
}
