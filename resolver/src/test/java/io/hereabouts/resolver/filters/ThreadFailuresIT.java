package io.hereabouts.resolver.filters;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cluster.state.Positions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.resolver.TestCity;
import io.hereabouts.resolver.ownership.OwnershipEpoch;
import io.hereabouts.resolver.ownership.PartitionAssignment;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.RecentPositions;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.feed.EntitiesFeed;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.cumulative.CumulativeCounter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no thread of the resolver dies unnoticed. */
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

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldFailTheEpochWhenItsFollowerCannotHandleARecord(boolean fatal) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(kafka.producer("test"))) {
            producer.send(new ProducerRecord<>(TOPICS.filters(), 0, new byte[] {1}, new byte[] {2}))
                    .get();
        }
        OwnershipEpoch epoch = epoch();
        TopicReader reader = TopicReader.open(kafka.consumer("test")).assign(TOPICS.filters());

        try (TopicFollower follower = StateRestorer.follower(
                reader,
                record -> {
                    if (fatal) {
                        throw new StackOverflowError();
                    }
                    throw new IllegalStateException();
                },
                epoch)) {
            follower.start();
            await().until(epoch::hasFailed);
        }
    }

    @Test
    void shouldFailTheEpochWhenAWorkerCannotCarryOutADecision() throws InterruptedException {
        FilterMetrics metrics = new FilterMetrics(new SimpleMeterRegistry());
        OwnershipEpoch epoch = epoch();
        epoch.offsets().begin(0, 0);
        NeighborhoodDescriptor zone = TestCity.sensorsIn("zone/0");
        try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
                ResolutionExecutor resolutions = new ResolutionExecutor(
                        world,
                        new RecentPositions(new Positions(Duration.ofMinutes(5), Clock.systemUTC()), Duration.ZERO),
                        1,
                        1,
                        metrics,
                        new ThreadWatchdog(Duration.ofMinutes(1)))) {
            world.apply(ChangeSet.upsert(TestCity.entities(1, 100)));
            FilterWriter closed = new FilterWriter(kafka, TOPICS, metrics);
            closed.close();
            InterestProcessor processor = new InterestProcessor(
                    new FilterRegistry(SampleFilters.emptyInventory(), 1, 1, 0, 1, ResolutionExecutor::footprint),
                    new RestoredInterests(),
                    epoch,
                    closed,
                    resolutions,
                    metrics);

            processor.process(List.of(new ConsumerRecord<>(
                    TOPICS.interests(),
                    0,
                    0,
                    Keys.interest(TestCity.interest(zone, "a", EdgeId.of("e"))),
                    Framing.encode(new InterestRequest(zone.canonicalText(), 1L)))));

            await().until(epoch::hasFailed);
        }
    }

    private static OwnershipEpoch epoch() {
        String interests = TOPICS.interests();
        return new OwnershipEpoch(
                1, new PartitionAssignment(interests, Set.of(new TopicPartition(interests, 0)), 1), Duration.ofDays(1));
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
                return new CumulativeCounter(id) {
                    @Override
                    public void increment(double amount) {
                        throw new OutOfMemoryError("no room for " + id);
                    }
                };
            }
        };
        try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
                EntitiesFeed feed = EntitiesFeed.start(kafka, TOPICS, world, full)) {
            assertThat(feed.awaitReady(Duration.ofDays(1))).isFalse();
            assertThat(feed.dead())
                    .hasValueSatisfying(reason -> assertThat(reason)
                            .startsWith("Thread hereabouts-entities has died: java.lang.OutOfMemoryError"));
        }
    }

    @Test
    void shouldReplyAfterAReplyThatFailed() {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        Resolved resolved = new Resolved(1L, 0, "", 0L, 0, List.of(), 1, null);
        AtomicBoolean finished = new AtomicBoolean();
        try (ReplyWriter replies = ReplyWriter.start(kafka, TOPICS, new FilterMetrics(meters))) {

            replies.send(EdgeId.of("gone"), resolved, () -> {
                throw new StackOverflowError();
            });
            replies.send(EdgeId.of("gone"), resolved, () -> finished.set(true));
            await().untilTrue(finished);
        }
        assertThat(meters.get("hereabouts.resolver.dropped")
                        .tag("reason", "edge_gone")
                        .counter()
                        .count())
                .isEqualTo(2);
    }
}
