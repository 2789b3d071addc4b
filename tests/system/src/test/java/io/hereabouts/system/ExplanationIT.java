package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cluster.session.SubscriptionCodec;
import io.hereabouts.console.explain.Explanation;
import io.hereabouts.edgeapi.ClientInfo;
import io.hereabouts.edgeapi.Diagnosis;
import io.hereabouts.edgeapi.Disclosure;
import io.hereabouts.edgeapi.Step;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.router.RouterConfig;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.avro.EdgeLease;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ExplanationIT {

    private static final EdgeId EDGE = EdgeId.of("east");

    @AutoClose
    private final TestKafka broker = TestKafka.shared();

    private final TopicCatalogue topics = new TopicCatalogue(broker.prefix(), 1, (short) 1, Duration.ofDays(1));

    @Test
    void shouldJudgeALeaseByKafkasTimestampAndTheRoutersTimeout() throws Exception {
        KafkaConnection kafka = KafkaConnection.to(broker.bootstrapServers());
        long renewedAt = subscribeAndRenew(kafka);
        RouterConfig router = RouterConfig.builder(kafka, topics)
                .edgeTimeout(Duration.ofMinutes(2))
                .build();

        assertThat(lease(router, renewedAt + 119_999))
                .isEqualTo(Step.of(Step.Check.ROUTING, true, "edge east sent its last heartbeat 119 s ago"));
        assertThat(lease(router, renewedAt + 120_000))
                .isEqualTo(Step.of(
                        Step.Check.ROUTING, false, "the client's edge east has sent no heartbeat for 120 s; start it"));
    }

    @Test
    void shouldNotCallAnEdgeSilentBecauseReadingTheSessionsTookLong() throws Exception {
        SlowSessions.NOW.set(subscribeAndRenew(KafkaConnection.to(broker.bootstrapServers())));
        long renewedAt = SlowSessions.NOW.get();
        var slow = new KafkaConnection(
                broker.bootstrapServers(), Map.of("consumer.interceptor.classes", SlowSessions.class.getName()));
        InstantSource clock = () -> Instant.ofEpochMilli(SlowSessions.NOW.get());

        Step lease = lease(new Explanation.Stack(slow, topics, Duration.ofMinutes(2)), clock.withZone(ZoneOffset.UTC));

        assertThat(clock.millis() - renewedAt)
                .isGreaterThan(Duration.ofMinutes(2).toMillis());
        assertThat(lease).isEqualTo(Step.of(Step.Check.ROUTING, true, "edge east sent its last heartbeat 0 s ago"));
    }

    /** Advances a clock by an hour for each record of {@code sessions} that is read. Kafka creates the instances. */
    public static final class SlowSessions implements ConsumerInterceptor<byte[], byte[]> {
        private static final AtomicLong NOW = new AtomicLong();

        @Override
        public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
            records.forEach(record -> {
                if (record.topic().endsWith("sessions")) {
                    NOW.addAndGet(Duration.ofHours(1).toMillis());
                }
            });
            return records;
        }

        @Override
        public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}

        @Override
        public void configure(Map<String, ?> settings) {}

        @Override
        public void close() {}
    }

    @Test
    void shouldTakeTheSubscriptionsFromALiveEdgeInsteadOfKafka() throws Exception {
        KafkaConnection kafka = KafkaConnection.to(broker.bootstrapServers());
        subscribeAndRenew(kafka);
        var reported = Subscription.plain(
                "car", SubscribedFilter.parse("b"), new Subscription.Options(1, false, false, 0, null));
        var diagnosis = new Diagnosis(
                new ClientInfo("car", EDGE.value(), null, false, null, null, 1, 0, 0, null, List.of()),
                null,
                null,
                List.of(),
                List.of(),
                List.of(Base64.getEncoder().encodeToString(SubscriptionCodec.encode(reported))));
        var stack = new Explanation.Stack(kafka, topics, Duration.ofMinutes(2));

        var checks =
                Explanation.of(stack, "car", Optional.of(diagnosis), null, null, Clock.systemUTC(), Disclosure.ALL);

        assertThat(checks).containsOnlyKeys(reported);
    }

    /** Stores a session with a subscription, and renews the edge's lease. Returns the Kafka timestamp of the lease. */
    private long subscribeAndRenew(KafkaConnection kafka) throws Exception {
        StoredSubscription plain = new StoredSubscription(
                "a/#",
                "",
                NeighborhoodId.EVERYWHERE.value(),
                "",
                NameKind.NEIGHBORHOOD_ID,
                "",
                "",
                "",
                1,
                false,
                false,
                0,
                null);
        EdgeLease lease = new EdgeLease("host", 1, 1, "run", "", 0L, "", false);
        try (TopicAdmin admin = new TopicAdmin(kafka, topics);
                KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(kafka.producer("test"))) {
            admin.create(topics.fixed());
            producer.send(new ProducerRecord<>(
                            topics.sessions(),
                            new SessionKey("car", "1", SessionKey.CLAIM).bytes(),
                            Framing.encode(new SessionClaim(EDGE.value(), null, true, null))))
                    .get();
            producer.send(new ProducerRecord<>(
                            topics.sessions(),
                            new SessionKey("car", "1", SessionKey.SUBSCRIPTION_PREFIX + "a/#").bytes(),
                            Framing.encode(plain)))
                    .get();
            return producer.send(new ProducerRecord<>(topics.edges(), Keys.lease(EDGE), Framing.encode(lease)))
                    .get()
                    .timestamp();
        }
    }

    private static Step lease(RouterConfig router, long now) throws Exception {
        return lease(
                new Explanation.Stack(router.kafka(), router.topics(), router.edgeTimeout()),
                Clock.fixed(Instant.ofEpochMilli(now), ZoneOffset.UTC));
    }

    private static Step lease(Explanation.Stack stack, Clock clock) throws Exception {
        return Explanation.of(stack, "car", Optional.empty(), EntityId.of("zone/1"), null, clock, Disclosure.ALL)
                .values()
                .stream()
                .flatMap(path -> path.steps().stream())
                .filter(step -> step.text().contains("heartbeat"))
                .findFirst()
                .orElseThrow();
    }
}
