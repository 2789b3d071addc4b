package io.hereabouts.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests routers after Kafka has deleted publications that no router has read, as retention does if routers lag for too
 * long.
 */
class DeletedPublicationsIT {

    private static final Duration SOON = Duration.ofSeconds(30);
    private static final NeighborhoodId CENTRE = NeighborhoodId.ofCanonical("centre");
    private static final String CAR = SteppedRouter.entityOf(0, 2);
    private static final String OTHER = SteppedRouter.entityOf(1, 2);
    /** The offset that makes {@link #delete} delete all records. */
    private static final long ALL = -1;

    private static TestKafka broker;
    private static KafkaConnection kafka;

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private TopicCatalogue topics;
    private FilterWriter resolver;
    private TestPublisher publisher;
    private TestEdge edge;
    private GroupProgress group;

    @BeforeAll
    static void start() {
        broker = TestKafka.shared();
        kafka = KafkaConnection.to(broker.bootstrapServers());
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    /** Creates an edge with an interest in two entities, which are in different partitions. */
    @BeforeEach
    void prepare() throws Exception {
        topics = new TopicCatalogue(broker.prefix() + UUID.randomUUID() + ".", 2, (short) 1, Duration.ofHours(1));
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        }
        resolver = new FilterWriter(kafka, topics);
        publisher = new TestPublisher(kafka, topics);
        edge = TestEdge.open("e1", kafka, topics);
        group = new GroupProgress(kafka, topics);
        resolver.neighborhood(CENTRE, List.of(CAR, OTHER));
        resolver.interest(CENTRE, "#", "e1");
    }

    @AfterEach
    void close() {
        group.close();
        edge.close();
        publisher.close();
        resolver.close();
    }

    @Test
    void shouldCountWhatWasDeletedWhileNoRouterRanAndNotCallItselfReady() throws Exception {
        routeOne();
        publish(CAR, 5);
        delete(5);
        try (Router router = Router.launch(config(), meters)) {
            router.awaitRunning(SOON);
            edge.await("what is left", SOON, () -> edge.log().received().size() == 3);
            assertThat(edge.log().received()).containsOnlyKeys("before", CAR + 3, CAR + 4);
            assertThat(lost()).isEqualTo(3);
            assertThat(router.dead()).isEmpty();
            assertThat(router.notReady()).singleElement().asString().contains("3 publications");
        }
    }

    @Test
    void shouldContinueWhoeverHasThePartitionAndCountOnce() throws Exception {
        routeOne();
        RouterMetrics metrics = new RouterMetrics(meters);
        try (Router behind = Router.launch(config(), metrics, /* paused= */ true)) {
            behind.awaitRunning(SOON);
            publish(CAR, 5);
            publish(OTHER, 1);
            delete(ALL);
            try (Router joining = Router.launch(config(), metrics, /* paused= */ false)) {
                behind.resume();
                edge.await(
                        "the other partition", SOON, () -> edge.log().received().containsKey(OTHER + 0));
                await().atMost(SOON).until(group::hasRoutedAll);
                assertThat(joining.dead()).isEmpty();
            }
            publisher.publishNow(CAR, "a", "after");
            edge.await("what comes after", SOON, () -> edge.log().received().containsKey("after"));
            edge.await("the report of the loss", SOON, edge::wasToldOfLoss);
            assertThat(behind.dead()).isEmpty();
        }
        assertThat(edge.log().received()).containsOnlyKeys("before", OTHER + 0, "after");
        assertThat(lost()).isEqualTo(5);
        assertThat(meters.get("hereabouts.router.threads.died").counter().count())
                .isZero();
    }

    /**
     * The router's only thread stalls while it loads one partition, after it has routed some publications of the other.
     */
    @Test
    void shouldDeliverOrCountEachPublicationWhenItStalled() throws Exception {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch still = new CountDownLatch(1);
        CountDownLatch deleted = new CountDownLatch(1);
        Router.LoaderDecorator late = FaultyLoader.by((partition, takeOver, sink) -> {
            if (partition == 1) {
                if (begun.getCount() > 0) {
                    throw new TimeoutException("Kafka does not answer yet");
                }
                still.countDown();
                awaitNow(deleted);
            }
            return takeOver.applyAsLong(sink);
        });
        try (Router router = Router.launch(config(), meters, late)) {
            publisher.publishNow(CAR, "a", "before");
            edge.await("before", SOON, () -> edge.log().received().containsKey("before"));
            begun.countDown();
            awaitNow(still);
            publish(CAR, 5);
            publish(OTHER, 1);
            delete(ALL);
            deleted.countDown();

            edge.await("the other partition", SOON, () -> edge.log().received().containsKey(OTHER + 0));
            await().atMost(SOON).until(group::hasRoutedAll);
            edge.catchUp();
            // The number lost is not fixed, because the consumer may have fetched some publications before they were
            // deleted.
            assertThat(lost()).isPositive().isEqualTo(7 - edge.log().received().size());
            assertThat(router.dead()).isEmpty();
        }
    }

    /**
     * Routes one publication and stops the router. The committed offset is then 2, because the partition begins with a
     * probe record.
     */
    private void routeOne() throws Exception {
        publisher.publishNow(CAR, "a", "before");
        try (Router router = Router.launch(config(), new SimpleMeterRegistry())) {
            router.awaitRunning(SOON);
            edge.await("before", SOON, () -> edge.log().received().containsKey("before"));
        }
    }

    private RouterConfig config() {
        return RouterConfig.builder(kafka, topics)
                .commitInterval(Duration.ofMillis(100))
                .build();
    }

    private void publish(String entity, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            publisher.publishNow(entity, "a", entity + i);
        }
    }

    /** Deletes the publications before this offset in the partition of {@link #CAR}. */
    private void delete(long before) throws Exception {
        TopicPartition partition = new TopicPartition(topics.publications(), 0);
        try (Admin admin = Admin.create(kafka.base("test-retention"))) {
            admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(before)))
                    .all()
                    .get();
        }
    }

    private double lost() {
        return meters.get("hereabouts.router.dropped")
                .tag("reason", "retention")
                .counter()
                .count();
    }

    private static void awaitNow(CountDownLatch latch) {
        await().atMost(SOON).until(() -> latch.getCount() == 0);
    }
}
