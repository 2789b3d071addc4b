package io.hereabouts.resolver;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;

/** The base class for resolver tests with Kafka. Each test gets its own Kafka topics, world model and edge. */
abstract class ResolverFixture {

    static final int PARTITIONS = 6;

    static KafkaConnection kafka;
    /** The number of the current test, which makes the names of its Kafka topics and edge unique. */
    static int run;

    private static TestKafka broker;

    TopicCatalogue topics;
    InMemoryWorld city;
    /** The world model that the resolver uses. It wraps {@link #city} so that tests can inject faults. */
    FaultyWorld world;

    SimpleMeterRegistry meters;
    TestEdge edge;
    private final List<AutoCloseable> opened = new ArrayList<>();

    @BeforeAll
    static void startKafka() {
        // Otherwise Awaitility interrupts a slow condition, and Kafka's clients do not handle interrupts well.
        Awaitility.pollInSameThread();
        broker = TestKafka.shared();
        kafka = new KafkaConnection(broker.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
    }

    @AfterAll
    static void stopKafka() {
        Awaitility.reset();
        broker.close();
    }

    @BeforeEach
    void prepare() throws Exception {
        topics = new TopicCatalogue(broker.prefix() + "t" + ++run + ".", PARTITIONS, (short) 1, Duration.ofDays(1));
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed().stream()
                    .filter(t -> List.of(
                                    topics.interests(),
                                    topics.filters(),
                                    topics.deadLetters(),
                                    topics.edges(),
                                    topics.generations())
                            .contains(t.name()))
                    .toList());
        }
        city = newCity();
        world = new FaultyWorld(city);
        meters = new SimpleMeterRegistry();
        edge = open(new TestEdge(kafka, topics, "edge-" + run));
    }

    @AfterEach
    void close() throws Exception {
        for (int i = opened.size() - 1; i >= 0; i--) {
            opened.get(i).close();
        }
        opened.clear();
    }

    /** Returns the initial world model of each test. */
    abstract InMemoryWorld newCity();

    Resolver launch(Duration linger) throws InterruptedException {
        return launch(linger, world);
    }

    Resolver launch(Duration linger, WorldModel of) throws InterruptedException {
        Resolver resolver =
                open(Resolver.launch(ResolverConfig.withDefaults(kafka, topics).withLinger(linger), of, meters));
        assertThat(resolver.awaitReady(Duration.ofSeconds(30))).isTrue();
        return resolver;
    }

    /** Registers a resource to be closed after the test, and returns it. Resources are closed in reverse order. */
    <T extends AutoCloseable> T open(T resource) {
        opened.add(resource);
        return resource;
    }

    /** Asserts that {@code filters} equals the result of resolving the edge's interests from scratch. */
    void assertFilters() {
        FiltersView view = view();
        assertThat(view.compacted()).isEqualTo(TestEdge.expected(city, PARTITIONS, edge));
        assertThat(view.byEpochVersion()).isEqualTo(view.compacted());
    }

    FiltersView view() {
        return FiltersView.of(filters());
    }

    List<ConsumerRecord<byte[], byte[]>> filters() {
        return TestEdge.dump(kafka, topics.filters(), PARTITIONS);
    }

    double count(String name, String tag, String value) {
        Counter counter = meters.find(name).tag(tag, value).counter();
        return counter == null ? 0 : counter.count();
    }
}
