package io.hereabouts.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.avro.Owner;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.process.ChildProcess;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests partitions that move between routers: when a router joins or leaves, when one of two is killed, and when an
 * owner stalls and does not notice that it was replaced.
 */
class RouterTakeoverIT {

    private static final int STALLS = Integer.getInteger("hereabouts.router.stalls", 2);
    private static final Duration START = Duration.ofSeconds(60);

    private static TestKafka broker;
    private static KafkaConnection kafka;

    @BeforeAll
    static void start() {
        broker = TestKafka.shared();
        kafka = KafkaConnection.to(broker.bootstrapServers());
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @Test
    @Tag("chaos")
    void shouldMissNothingWhilePartitionsMoveBetweenTwoRouters() throws Exception {
        long seed = newSeed();
        TopicCatalogue topics = new TopicCatalogue(broker.prefix() + "two.", 6, (short) 1, Duration.ofHours(1));
        try (RandomWorkload workload = new RandomWorkload(kafka, topics, seed)) {
            Router first = launch(topics);
            first.awaitRunning(START);
            changeAndPublish(workload, 3);
            Router second = launch(topics);
            changeAndPublish(workload, 10);
            second.awaitRunning(START);
            changeAndPublish(workload, 3);
            first.close();
            changeAndPublish(workload, 6);
            try (ChildProcess third = RouterMain.prepare(kafka, topics, true)) {
                third.sendLine();
                third.awaitReady();
                changeAndPublish(workload, 6);
                third.kill();
                changeAndPublish(workload, 6);
            }
            workload.awaitRouted();
            second.close();
            System.out.println("RouterTakeoverIT, two routers: " + workload.stats());
            assertThat(workload.missed()).isEmpty();
            workload.assertNothingOutsideFilters();
        }
    }

    /**
     * Both routers have partitions. Each in turn is paused until the other has taken over, and is resumed while
     * publications arrive.
     */
    @Test
    void shouldMissNothingWhenAStalledOwnerWakes() throws Exception {
        long seed = newSeed();
        TopicCatalogue topics = new TopicCatalogue(broker.prefix() + "stall.", 4, (short) 1, Duration.ofHours(1));
        try (RandomWorkload workload = new RandomWorkload(kafka, topics, seed);
                ChildProcess a = RouterMain.prepare(kafka, topics, true);
                ChildProcess b = RouterMain.prepare(kafka, topics, true)) {
            a.sendLine();
            a.awaitReady();
            b.sendLine();
            b.awaitReady();
            for (int stall = 0; stall < STALLS; stall++) {
                ChildProcess stalled = stall % 2 == 0 ? a : b;
                changeAndPublish(workload, 2);
                stalled.pause();
                // Kafka acknowledges these publications. The stalled router may already have some of them in its
                // buffers.
                workload.publishSome();
                // This call returns only after the other router has taken over the affected partitions and applied the
                // changes.
                changeAndPublish(workload, 3);
                stalled.resume();
                changeAndPublish(workload, 4);
            }
            workload.awaitRouted();
            System.out.println("RouterTakeoverIT, stalled owners: stalls " + STALLS + ", " + workload.stats());
            assertThat(workload.missed()).isEmpty();
            workload.assertNothingOutsideFilters();
        }
    }

    /**
     * Simulates a router that was assigned a partition, stalled before it wrote its owner record, and was replaced
     * meanwhile.
     */
    @Test
    void shouldReportWhatIsAppliedAgainAfterAFormerOwnerAnnouncedItself() throws Exception {
        TopicCatalogue topics = new TopicCatalogue(broker.prefix() + "late.", 1, (short) 1, Duration.ofHours(1));
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        }
        try (Router router = launch(topics);
                FilterWriter resolver = new FilterWriter(kafka, topics);
                TestPublisher publisher = new TestPublisher(kafka, topics);
                TestEdge edge = TestEdge.open("e1", kafka, topics)) {
            NeighborhoodId centre = NeighborhoodId.ofCanonical("centre");
            resolver.neighborhood(centre, List.of("car"));
            edge.awaitApplied(resolver.interest(centre, "a", "e1"), START);

            resolver.raw(
                    0,
                    Keys.owner(),
                    Framing.encode(Owner.newBuilder().setOwner("late").build()));

            // Like an edge, the test repeats its request until it is answered. An answer may arrive only after the next
            // request.
            Map<Integer, Long> asked = resolver.interest(centre, "b", "e1");
            await().atMost(START).until(() -> {
                resolver.interest(centre, "b", "e1");
                edge.poll(Duration.ofMillis(500));
                return edge.log().hasApplied(asked);
            });
            publisher.publishNow("car", "b", "after");
            edge.await("after", START, () -> edge.log().received().containsKey("after"));
            assertThat(router.dead()).isEmpty();
        }
    }

    /** Simulates a partition expansion that ends before the router has loaded all partitions. */
    @Test
    void shouldLeavePublicationsUntilItIsResumedAndThenUntilTheirPartitionIsLoaded() throws Exception {
        TopicCatalogue topics = new TopicCatalogue(broker.prefix() + "paused.", 3, (short) 1, Duration.ofHours(1));
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        }
        AtomicBoolean released = new AtomicBoolean();
        Router.LoaderDecorator late = FaultyLoader.by((partition, takeOver, sink) -> {
            if (partition > 0 && !released.get()) {
                throw new TimeoutException("Kafka does not answer yet");
            }
            return takeOver.applyAsLong(sink);
        });
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (FilterWriter resolver = new FilterWriter(kafka, topics);
                TestPublisher publisher = new TestPublisher(kafka, topics);
                TestEdge edge = TestEdge.open("e1", kafka, topics)) {
            List<String> cars = IntStream.range(0, 3)
                    .mapToObj(p -> SteppedRouter.entityOf(p, 3))
                    .toList();
            NeighborhoodId centre = NeighborhoodId.ofCanonical("centre");
            resolver.neighborhood(centre, cars);
            for (String car : cars) {
                publisher.publishNow(car, "a", car);
            }
            RouterConfig config = RouterConfig.defaults(kafka, topics);
            try (Router router = Router.launch(config, new RouterMetrics(meters), late, /* paused= */ true)) {
                for (String filter : List.of("a", "#")) {
                    long offset = Objects.requireNonNull(
                            resolver.interest(centre, filter, "e1").get(0));
                    edge.awaitApplied(Map.of(0, offset), START);
                }
                assertThat(edge.log().received()).isEmpty();

                released.set(true);
                router.resume();
                edge.await("all", START, () -> edge.log().received().size() == cars.size());
                assertThat(meters.get("hereabouts.router.threads.died")
                                .counter()
                                .count())
                        .isZero();
            }
        }
    }

    private static void changeAndPublish(RandomWorkload workload, int times) throws Exception {
        for (int i = 0; i < times; i++) {
            if (i % 3 == 1) {
                workload.replaceNeighborhood();
            }
            if (i % 3 == 2) {
                workload.removeNeighborhood();
            }
            workload.addNeighborhood();
            workload.publishSome();
        }
    }

    private static Router launch(TopicCatalogue topics) {
        RouterConfig config = RouterMain.quick(kafka, topics);
        return Router.launch(config, new SimpleMeterRegistry());
    }

    private static long newSeed() {
        long seed = Long.getLong("hereabouts.router.seed", new Random().nextLong());
        System.out.println("RouterTakeoverIT: random seed " + seed);
        return seed;
    }
}
