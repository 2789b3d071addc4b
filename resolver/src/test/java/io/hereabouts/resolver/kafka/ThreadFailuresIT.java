package io.hereabouts.resolver.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.resolver.filters.FilterInventory;
import io.hereabouts.resolver.filters.FilterRegistry;
import io.hereabouts.resolver.world.ChangeSet;
import io.hereabouts.resolver.world.ResolutionLimits;
import io.hereabouts.resolver.world.feed.EntitiesFeed;
import io.hereabouts.resolver.world.feed.WholeTopic;
import io.hereabouts.resolver.world.memory.InMemoryWorld;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.kafka.TestKafka;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** No thread of the resolver dies without anybody knowing. */
class ThreadFailuresIT {

    private static final TestKafka KAFKA = TestKafka.shared();
    private static final TopicCatalogue TOPICS = new TopicCatalogue(KAFKA.prefix(), 1, (short) 1, Duration.ofDays(1));

    private static KafkaConnection kafka;

    @BeforeAll
    static void startKafka() throws Exception {
        kafka = KafkaConnection.to(KAFKA.bootstrapServers());
        try (TopicAdmin admin = new TopicAdmin(kafka, TOPICS)) {
            admin.create(TOPICS.fixed());
        }
    }

    @AfterAll
    static void stopKafka() {
        KAFKA.close();
    }

    @Test
    void shouldReportARecordThatItsReaderChokesOn() throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(kafka.producer("test"))) {
            producer.send(new ProducerRecord<>(TOPICS.entities(), 0, new byte[] {1}, new byte[] {2}))
                    .get();
        }
        WholeTopic topic = new WholeTopic(kafka.consumer("test"), WholeTopic.partitions(TOPICS.entities(), 1));
        topic.readToEnd(record -> {}, () -> false);
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(kafka.producer("test"))) {
            producer.send(new ProducerRecord<>(TOPICS.entities(), 0, new byte[] {1}, new byte[] {3}))
                    .get();
        }
        Error bug = new StackOverflowError();
        AtomicReference<@Nullable Throwable> reported = new AtomicReference<>();
        try (Tail tail = new Tail(topic)) {
            tail.follow(
                    record -> {
                        throw bug;
                    },
                    reported::set);
            await().untilAsserted(() -> assertThat(reported).hasValue(bug));
        }
    }

    @Test
    void shouldTakeOverAnewWhenAWorkerCannotCarryOutADecision() throws Exception {
        ResolverMetrics metrics = new ResolverMetrics(new SimpleMeterRegistry());
        Ownership all = new Ownership(Set.of(0), 1);
        Frontier frontier = new Frontier();
        frontier.begin(0, 0);
        NeighborhoodDescriptor zone = TestCity.sensorsIn("zone/0");
        try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
                Answers answers = new Answers(kafka, TOPICS, metrics)) {
            world.apply(ChangeSet.upsert(TestCity.entities(1, 100)));
            FilterWriter closed = new FilterWriter(kafka, TOPICS, answers);
            closed.close();
            Tenure tenure = new Tenure(
                    new FilterRegistry(new FilterInventory(all::owns), 1, 1, 0, 1, Resolving::footprint),
                    new HeldInterests(),
                    frontier,
                    closed,
                    new Resolving(world, 1, metrics),
                    Runnable::run,
                    metrics,
                    all,
                    Duration.ofMinutes(1));

            tenure.input(new ConsumerRecord<>(
                    TOPICS.interests(),
                    0,
                    0,
                    Keys.interest(TestCity.interest(zone, "a", EdgeId.of("e"))),
                    Framing.encode(new InterestRequest(zone.canonicalText(), 1L))));

            assertThat(tenure.failed()).isTrue();
        }
    }

    @Test
    void shouldNotLetAnybodyWaitForAWorldThatIsNotReadAnyMore() throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(kafka.producer("test"))) {
            producer.send(new ProducerRecord<>(TOPICS.entities(), 0, new byte[] {1}, new byte[] {2}))
                    .get();
        }
        SimpleMeterRegistry full = new SimpleMeterRegistry() {
            @Override
            protected Counter newCounter(Meter.Id id) {
                throw new OutOfMemoryError("no room for " + id);
            }
        };
        try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
                EntitiesFeed feed = EntitiesFeed.start(kafka, TOPICS, world, full)) {
            assertThat(feed.awaitReady(Duration.ofDays(1))).isFalse();
            assertThat(feed.dead()).contains("the thread hereabouts-entities has ended");
        }
    }

    @Test
    void shouldAnswerAfterAnAnswerThatFailed() {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        Resolved resolved = new Resolved(1L, 0, "", 0L, 0, List.of(), 1);
        AtomicBoolean finished = new AtomicBoolean();
        try (Answers answers = new Answers(kafka, TOPICS, new ResolverMetrics(meters))) {
            answers.start();
            answers.send(EdgeId.of("gone"), resolved, () -> {
                throw new StackOverflowError();
            });
            answers.send(EdgeId.of("gone"), resolved, () -> finished.set(true));
            await().untilTrue(finished);
        }
        assertThat(meters.get("hereabouts.resolver.dropped")
                        .tag("reason", "edge_gone")
                        .counter()
                        .count())
                .isEqualTo(2);
    }
}
