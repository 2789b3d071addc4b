package io.hereabouts.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.streams.errors.StreamsException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class RouterIT {

    private static final Duration SOON = Duration.ofSeconds(30);
    private static final NeighborhoodId CENTRE = NeighborhoodId.ofCanonical("centre");
    private static final NeighborhoodId SOUTH = NeighborhoodId.ofCanonical("south");

    private static final Map<String, String> ONE_MEGABYTE = Map.of("max.message.bytes", "1048588");

    private static TestKafka broker;
    private static KafkaConnection kafka;

    @BeforeAll
    static void start() {
        broker = TestKafka.shared();
        kafka = new KafkaConnection(broker.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    private static TopicCatalogue topics(String prefix) throws Exception {
        TopicCatalogue topics = new TopicCatalogue(broker.prefix() + prefix, 3, (short) 1, Duration.ofHours(1));
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        }
        return topics;
    }

    @Test
    @Tag("slow")
    void shouldWarnIfRetentionCanDeleteFilters() throws Exception {
        TopicCatalogue topics = topics("retention.");
        ConfigResource filters = new ConfigResource(ConfigResource.Type.TOPIC, topics.filters());
        try (Admin admin = Admin.create(kafka.base("test"));
                TopicAdmin check = new TopicAdmin(kafka, topics)) {
            ConfigEntry policy = new ConfigEntry("cleanup.policy", "compact,delete");
            admin.incrementalAlterConfigs(Map.of(filters, List.of(new AlterConfigOp(policy, AlterConfigOp.OpType.SET))))
                    .all()
                    .get();
            Awaitility.await().until(() -> !check.check(topics.ofGeneration()).isEmpty());
        }
        Logger logger = (Logger) LoggerFactory.getLogger(Router.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try (Router router = Router.launch(RouterConfig.defaults(kafka, topics), new SimpleMeterRegistry())) {
            router.awaitRunning(SOON);
        } finally {
            logger.detachAppender(log);
        }

        assertThat(log.list)
                .map(ILoggingEvent::getFormattedMessage)
                .filteredOn(line -> line.contains(topics.prefix()) && line.contains("Retention"))
                .singleElement()
                .asString()
                .startsWith(topics.filters() + ": cleanup.policy is compact,delete, expected compact");
    }

    @Test
    void shouldRouteEachPublicationToTheEdgesItMatches() throws Exception {
        TopicCatalogue topics = topics("routes.");
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (Router router = Router.launch(RouterConfig.defaults(kafka, topics), meters);
                FilterWriter resolver = new FilterWriter(kafka, topics);
                TestPublisher publisher = new TestPublisher(kafka, topics);
                TestEdge e1 = TestEdge.open("e1", kafka, topics);
                TestEdge e2 = TestEdge.open("e2", kafka, topics)) {
            router.awaitRunning(SOON);
            assertThat(router.notReady()).isEmpty();
            assertThat(router.dead()).isEmpty();

            resolver.neighborhood(CENTRE, List.of("car-1", "car-2", "car-3", "car-4"));
            resolver.neighborhood(SOUTH, List.of("car-2", "car-5"));
            e1.awaitApplied(resolver.interest(CENTRE, "speed/+", "e1"), SOON);
            e1.awaitApplied(resolver.interest(SOUTH, "speed/#", "e1"), SOON);
            e2.awaitApplied(resolver.plainInterest("#", "e2"), SOON);

            publisher.publishNow("car-1", "speed/now", "one neighborhood");
            publisher.publishNow("car-2", "speed/now", "two neighborhoods");
            publisher.publishNow("car-2", "fuel", "no topic filter");
            publisher.publishNow("car-9", "speed/now", "no entity");
            publisher.publishNow("car-5", "speed", "the parent of #");

            e2.await("all for the plain edge", SOON, () -> e2.log().received().size() == 5);
            e1.await("three for the other", SOON, () -> e1.log().received().size() == 3);
            assertThat(e1.log().received("one neighborhood").handles()).containsExactly(CENTRE.handle());
            assertThat(e1.log().received("two neighborhoods").handles())
                    .containsExactlyInAnyOrder(CENTRE.handle(), SOUTH.handle());
            assertThat(e1.log().received())
                    .containsOnlyKeys("one neighborhood", "two neighborhoods", "the parent of #");
            assertThat(e2.log().received("no entity").handles()).containsExactly(0L);
            assertThat(e1.log().duplicates() + e2.log().duplicates()).isZero();
        }
    }

    @Test
    @Tag("slow")
    void shouldReloadAfterABarrierThatCannotBeReached() throws Exception {
        TopicCatalogue topics = topics("barrier.");
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (FilterWriter resolver = new FilterWriter(kafka, topics);
                TestPublisher publisher = new TestPublisher(kafka, topics);
                TestEdge edge = TestEdge.open("e1", kafka, topics)) {
            resolver.plainInterest("#", "e1");
            try (Router router = Router.launch(RouterConfig.defaults(kafka, topics), meters)) {
                router.awaitRunning(SOON);

                long barrier = resolver.raw(0, Keys.barrier(), FilterWriter.barrier(0, Long.MAX_VALUE, "e1"));

                edge.awaitApplied(Map.of(0, barrier), SOON.multipliedBy(2));
                publisher.publishNow(SteppedRouter.entityOf(0, topics.partitions()), "speed", "afterwards");
                edge.await("the publication", SOON, () -> edge.log().received().size() == 1);
                assertThat(meters.get("hereabouts.router.load").timer().count()).isGreaterThan(topics.partitions());
                assertThat(meters.get("hereabouts.router.threads.died")
                                .counter()
                                .count())
                        .isZero();
                assertThat(meters.get("hereabouts.router.interests").gauge().value())
                        .as("one copy for all partitions")
                        .isOne();
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldRouteAnEntityOfTenThousandNeighborhoods() throws Exception {
        TopicCatalogue topics = topics("hot.");
        int neighborhoods = 10_000;
        try (Router router = Router.launch(RouterConfig.defaults(kafka, topics), new SimpleMeterRegistry());
                FilterWriter resolver = new FilterWriter(kafka, topics);
                TestPublisher publisher = new TestPublisher(kafka, topics);
                TestEdge e1 = TestEdge.open("e1", kafka, topics)) {
            router.awaitRunning(SOON);
            Map<Integer, Long> last = Map.of();
            for (int n = 0; n < neighborhoods; n++) {
                NeighborhoodId id = NeighborhoodId.ofCanonical("n" + n);
                resolver.neighborhood(id, List.of("hot", "other-" + n));
                if (n == neighborhoods - 1) {
                    last = resolver.interest(id, "#", "e1");
                } else {
                    resolver.interestLater(id, "#", "e1");
                }
            }
            e1.awaitApplied(last, SOON);
            publisher.publishNow("hot", "a", "in all");
            publisher.publishNow("other-1", "a", "in one");
            e1.await("both", SOON, () -> e1.log().received().size() == 2);
            assertThat(e1.log().received("in all").handles()).hasSize(neighborhoods);
            assertThat(e1.log().received("in one").handles())
                    .containsExactly(NeighborhoodId.ofCanonical("n1").handle());

            // Now every second publication is about the entity that is in all neighborhoods.
            int more = 400;
            for (int n = 0; n < more; n++) {
                var _ = publisher.publish(n % 2 == 0 ? "hot" : "other-" + n, "a", String.valueOf(n));
            }
            e1.await("all of them", SOON, () -> e1.log().received().size() == 2 + more);
            List<String> ofHot = e1.log().received().values().stream()
                    .filter(received -> received.entity().equals("hot"))
                    .map(EdgeDeliveries.Received::payload)
                    .skip(1)
                    .toList();
            assertThat(ofHot)
                    .isEqualTo(IntStream.range(0, more / 2)
                            .mapToObj(n -> String.valueOf(2 * n))
                            .toList());
            assertThat(e1.log().duplicates()).isZero();
        }
    }

    @Test
    void shouldDeadLetterWhatItCannotRouteAndContinue() throws Exception {
        TopicCatalogue topics = topics("dead.");
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        byte[] good = TestPublisher.publication("a", "misplaced");
        String car = SteppedRouter.entityOf(1, 3);
        try (Router router = Router.launch(RouterConfig.defaults(kafka, topics), meters);
                FilterWriter resolver = new FilterWriter(kafka, topics);
                TestPublisher publisher = new TestPublisher(kafka, topics);
                TestEdge e1 = TestEdge.open("e1", kafka, topics)) {
            router.awaitRunning(SOON);
            resolver.raw(1, new byte[] {'S', '|', 'x'}, new byte[] {1, 2, 3});
            resolver.neighborhood(CENTRE, List.of(car));
            e1.awaitApplied(resolver.interest(CENTRE, "#", "e1"), SOON);
            publisher.raw(1, null, good);
            publisher.raw(1, utf8(car), null);
            publisher.raw(1, utf8(car), "{\"speed\": 3}".getBytes(StandardCharsets.UTF_8));
            publisher.raw(1, utf8(car), new byte[TopicCatalogue.MAX_BATCH_BYTES]);
            RecordMetadata wrong = publisher.raw(2, utf8(car), good);
            publisher.publishNow(car, "a", "goes on");
            e1.await("what is right", SOON, () -> e1.log().received().containsKey("goes on"));
            assertThat(e1.log().received()).containsOnlyKeys("goes on");

            Map<String, ConsumerRecord<byte[], byte[]>> dead = deadLetters(topics, 6);
            assertThat(dead).containsKeys("filters-1", "publications-1", "publications-2");
            ConsumerRecord<byte[], byte[]> misrouted = Objects.requireNonNull(dead.get("publications-2"));
            assertThat(header(misrouted, "reason")).isEqualTo("misrouted");
            assertThat(header(misrouted, "source-offset")).isEqualTo(String.valueOf(wrong.offset()));
            assertThat(misrouted.key()).isEqualTo(utf8(car));
            assertThat(misrouted.value()).isEqualTo(good);
            assertThat(meters.get("hereabouts.router.dead_letters")
                            .tag("reason", "undecodable")
                            .counter()
                            .count())
                    .isEqualTo(5);
            assertThat(meters.get("hereabouts.router.threads.died").counter().count())
                    .isZero();
        }
    }

    @Test
    void shouldDropOnlyWhatExceedsTheLimitOfAnEdgesKafkaTopic() throws Exception {
        TopicCatalogue topics = topics("limit.");
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(List.of(topics.deliveriesOf(EdgeId.of("small")).with(ONE_MEGABYTE)));
        }
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (Router router = Router.launch(RouterConfig.defaults(kafka, topics), meters);
                FilterWriter resolver = new FilterWriter(kafka, topics);
                TestPublisher publisher = new TestPublisher(kafka, topics);
                TestEdge small = TestEdge.open("small", kafka, topics);
                TestEdge normal = TestEdge.open("normal", kafka, topics)) {
            router.awaitRunning(SOON);
            resolver.neighborhood(CENTRE, List.of("car-1"));
            small.awaitApplied(resolver.interest(CENTRE, "#", "small"), SOON);
            normal.awaitApplied(resolver.interest(CENTRE, "#", "normal"), SOON);

            publisher.publishNow("car-1", "a", "x".repeat(1_500_000));
            publisher.publishNow("car-1", "a", "goes on");

            small.await("the next one", SOON, () -> small.log().received().containsKey("goes on"));
            normal.await("both", SOON, () -> normal.log().received().size() == 2);
            assertThat(meters.get("hereabouts.router.dropped")
                            .tag("reason", "delivery_too_large")
                            .counter()
                            .count())
                    .isEqualTo(1);
            assertThat(meters.get("hereabouts.router.threads.died").counter().count())
                    .isZero();
        }
    }

    @Test
    void shouldContinueAfterKafkaHasRejectedARecordAsTooLarge() throws Exception {
        TopicCatalogue topics = new TopicCatalogue(broker.prefix() + "rejected.", 1, (short) 1, Duration.ofHours(1));
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed().stream()
                    .map(topic -> topic.name().equals(topics.deadLetters()) ? topic.with(ONE_MEGABYTE) : topic)
                    .toList());
        }
        try (Router router = Router.launch(RouterConfig.defaults(kafka, topics), new SimpleMeterRegistry());
                TestPublisher publisher = new TestPublisher(kafka, topics)) {
            router.awaitRunning(SOON);

            publisher.raw(0, utf8("car-1"), new byte[1_500_000]);
            long last = publisher.raw(0, utf8("car-1"), new byte[1]).offset();

            try (Admin admin = Admin.create(kafka.base("test"))) {
                ConsumerGroups groups = new ConsumerGroups(admin);
                Awaitility.await()
                        .atMost(SOON)
                        .until(() -> groups.lag(topics.routerGroup(), topics.publications()) == 0);
            }
            assertThat(header(Objects.requireNonNull(deadLetters(topics, 1).get("publications-0")), "source-offset"))
                    .isEqualTo(String.valueOf(last));
        }
    }

    @Test
    void shouldNotStallForAnEdgeWithoutKafkaTopicAndFindItWhenItComes() throws Exception {
        TopicCatalogue topics = topics("edges.");
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (Router router = Router.launch(RouterConfig.defaults(kafka, topics), meters);
                FilterWriter resolver = new FilterWriter(kafka, topics);
                TestPublisher publisher = new TestPublisher(kafka, topics);
                TestEdge e1 = TestEdge.open("e1", kafka, topics)) {
            router.awaitRunning(SOON);
            resolver.neighborhood(CENTRE, List.of("car-1"));
            resolver.interest(CENTRE, "#", "late");
            e1.awaitApplied(resolver.interest(CENTRE, "#", "e1"), SOON);
            publisher.publishNow("car-1", "a", "for one edge");
            e1.await("a delivery", SOON, () -> e1.log().received().size() == 1);
            assertThat(meters.get("hereabouts.router.dropped")
                            .tag("reason", "edge_gone")
                            .counter()
                            .count())
                    .isEqualTo(2);

            try (TestEdge late = TestEdge.open("late", kafka, topics)) {
                late.await("applied after a repeated request", SOON, () -> {
                    resolver.interestLater(CENTRE, "#", "late");
                    late.poll(Duration.ofMillis(200));
                    return late.log().appliedCount() > 0;
                });
                publisher.publishNow("car-1", "a", "for both");
                late.await("a delivery", SOON, () -> late.log().received().containsKey("for both"));
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldSeeThatEdgeTopicsAreGoneAlthoughKafkaDoesNotDescribeAnother() throws Exception {
        TopicCatalogue topics = topics("long".repeat(45) + ".");
        RouterConfig config = RouterConfig.builder(kafka, topics)
                .edgeCheckInterval(Duration.ofMillis(100))
                .build();
        try (KafkaEdgeTopics edges = new KafkaEdgeTopics(config)) {
            // This edge's topic name is too long. Kafka then returns an error that does not say whether the topic
            // exists, as it does for a missing permission.
            EdgeTopic hidden = edges.of(EdgeId.of("e".repeat(64)));
            hidden.seen();
            List<EdgeTopic> gone = IntStream.range(0, 50)
                    .mapToObj(n -> edges.of(EdgeId.of("gone-" + n)))
                    .toList();
            gone.forEach(EdgeTopic::seen);

            Awaitility.await().atMost(SOON).until(() -> gone.stream().noneMatch(EdgeTopic::exists));
            assertThat(hidden.exists()).isTrue();
        }
    }

    @Test
    void shouldRefuseToStartWithoutTheRightKafkaTopicsAndSayWhatToDo() throws Exception {
        TopicCatalogue missing = new TopicCatalogue(broker.prefix() + "missing.", 3, (short) 1, Duration.ofHours(1));
        assertThatThrownBy(() -> Router.launch(RouterConfig.defaults(kafka, missing), new SimpleMeterRegistry()))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("missing.publications", "missing.filters", "hereabouts topics init");

        topics("unequal.");
        TopicCatalogue more = new TopicCatalogue(broker.prefix() + "unequal.", 4, (short) 1, Duration.ofHours(1));
        assertThatThrownBy(() -> Router.launch(RouterConfig.defaults(kafka, more), new SimpleMeterRegistry()))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("has 3 partitions, expected 4");
    }

    @Test
    void shouldRefuseToStartWhenPartitionsWereAddedInPlaceAndSayWhatToDo() throws Exception {
        TopicCatalogue topics = topics("added.");
        try (Admin admin = Admin.create(kafka.base("test-adds"))) {
            admin.createPartitions(Map.of(topics.publications(), NewPartitions.increaseTo(8)))
                    .all()
                    .get();
            Awaitility.await()
                    .until(() ->
                            admin.describeTopics(List.of(topics.publications())).allTopicNames().get().values().stream()
                                    .allMatch(topic -> topic.partitions().size() == 8));
        }

        assertThatThrownBy(() -> Router.launch(RouterConfig.defaults(kafka, topics), new SimpleMeterRegistry()))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll(
                        "added.publications has 8 partitions, expected 3",
                        "recreate the topic",
                        "hereabouts topics expand --partitions 8");
    }

    private static long remaining(SimpleMeterRegistry meters) {
        return (long) meters.get("hereabouts.router.load.remaining").gauge().value();
    }

    @Test
    void shouldReplaceAThreadThatDiesAndLoadAgainAfterATimeout() throws Exception {
        TopicCatalogue topics = topics("dies.");
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        AtomicInteger loads = new AtomicInteger();
        AtomicLong remaining = new AtomicLong();
        Router.LoaderDecorator troubled = FaultyLoader.by((partition, takeOver, sink) -> {
            int load = loads.incrementAndGet();
            if (load == 2) {
                throw new StreamsException("the second load fails");
            }
            long own = takeOver.applyAsLong((key, value, headers) -> {
                remaining.accumulateAndGet(remaining(meters), Math::max);
                sink.accept(key, value, headers);
            });
            if (load == 4) {
                throw new TimeoutException("the fourth is late after it has read all");
            }
            return own;
        });
        try (FilterWriter resolver = new FilterWriter(kafka, topics);
                TestPublisher publisher = new TestPublisher(kafka, topics);
                TestEdge e1 = TestEdge.open("e1", kafka, topics)) {
            List<String> cars = List.of("car-1", "car-2", "car-3", "car-4", "car-5", "car-6");
            resolver.neighborhood(CENTRE, cars);
            resolver.interest(CENTRE, "#", "e1");
            try (GroupProgress group = new GroupProgress(kafka, topics)) {
                group.moveToEndOfFilters();
            }
            for (String car : cars) {
                publisher.publishNow(car, "a", car);
            }
            // The session timeout is longer than the test waits, so the test fails unless the dead thread leaves its
            // consumer group.
            RouterConfig config = RouterConfig.builder(kafka, topics)
                    .sessionTimeout(SOON.multipliedBy(4))
                    .build();
            try (Router router = Router.launch(config, meters, troubled)) {
                e1.await("all", SOON, () -> e1.log().received().size() == cars.size());
                assertThat(loads.get()).isGreaterThanOrEqualTo(6);
                assertThat(meters.get("hereabouts.router.threads.died")
                                .counter()
                                .count())
                        .isEqualTo(1);
                router.awaitRunning(SOON);
                assertThat(router.notReady()).isEmpty();
                assertThat(remaining.get())
                        .as("to be loaded, while it was loaded")
                        .isPositive();
                assertThat(remaining(meters)).isZero();
                await().atMost(SOON)
                        .untilAsserted(() -> assertThat(meters.get("hereabouts.router.lag")
                                        .gauge()
                                        .value())
                                .isZero());
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldStopAndNotBeReadyWhenThreadsDieAgainAndAgain() throws Exception {
        TopicCatalogue topics = topics("stops.");
        Router.LoaderDecorator broken = FaultyLoader.by((partition, takeOver, sink) -> {
            throw new StreamsException("never loads");
        });
        RouterConfig config = RouterConfig.builder(kafka, topics)
                .sessionTimeout(Duration.ofSeconds(1))
                .build();
        try (Router router = Router.launch(config, new SimpleMeterRegistry(), broken)) {
            Awaitility.await()
                    .dontCatchUncaughtExceptions()
                    .atMost(SOON)
                    .until(() -> router.dead().isPresent());
            assertThatThrownBy(() -> router.awaitRunning(SOON))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("never loads");
            assertThat(router.dead()).hasValueSatisfying(why -> assertThat(why).contains("never loads"));
        }
    }

    private static Map<String, ConsumerRecord<byte[], byte[]>> deadLetters(TopicCatalogue topics, int count) {
        Map<String, ConsumerRecord<byte[], byte[]>> bySource = new HashMap<>();
        AtomicInteger found = new AtomicInteger();
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(kafka.consumer("test-dead-letters"))) {
            TopicPartition partition = new TopicPartition(topics.deadLetters(), 0);
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            Awaitility.await().atMost(SOON).until(() -> {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
                    if (!Keys.isProbe(record.key())) {
                        found.incrementAndGet();
                        String topic = header(record, "source-topic")
                                .substring(topics.prefix().length());
                        bySource.put(topic + "-" + header(record, "source-partition"), record);
                    }
                }
                return found.get() == count;
            });
        }
        return bySource;
    }

    private static String header(ConsumerRecord<byte[], byte[]> record, String name) {
        return new String(record.headers().lastHeader(name).value(), StandardCharsets.UTF_8);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
