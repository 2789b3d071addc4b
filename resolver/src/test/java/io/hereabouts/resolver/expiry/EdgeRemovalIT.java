package io.hereabouts.resolver.expiry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cluster.lease.EdgeRegistry.Removal;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.cluster.lease.RemovalPhase;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.resolver.ResolverConfig;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.StoredInterest;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.avro.EdgeLease;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.avro.Will;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.testkit.kafka.TestKafka;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the removal of an expired edge step by step, while the edge or another resolver acts between two steps. */
class EdgeRemovalIT {

    private static final Duration EXPIRY = Duration.ofHours(1);
    private static final EdgeId OTHER = EdgeId.of("running");
    private static final AtomicInteger EDGES = new AtomicInteger();
    private static final TestKafka KAFKA = TestKafka.shared();
    private static final TopicCatalogue TOPICS = new TopicCatalogue(KAFKA.prefix(), 1, (short) 1, Duration.ofDays(1));
    private static final KafkaConnection CONNECTION =
            new KafkaConnection(KAFKA.bootstrapServers(), TestKafka.CLIENT_SETTINGS);

    private static final Publication PUBLICATION = new Publication(
            "t",
            null,
            null,
            "id",
            "c",
            "e",
            1,
            false,
            7L,
            null,
            null,
            null,
            null,
            null,
            List.of(),
            ByteBuffer.allocate(0));

    private final EdgeId edge = EdgeId.of("e" + EDGES.incrementAndGet());
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final ResolverConfig config =
            ResolverConfig.withDefaults(CONNECTION, TOPICS).withEdgeExpiry(EXPIRY);
    private final Admin admin = Admin.create(CONNECTION.base("test"));
    private final KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(CONNECTION.producer("test"));
    private final EdgesLog log = new EdgesLog(CONNECTION, "test", TOPICS);
    private final EdgeRemoval removal =
            new EdgeRemoval(CONNECTION, TOPICS, config.group(), config.edgeExpiry(), log, meters);

    @BeforeAll
    static void createTopics() throws Exception {
        try (TopicAdmin topicAdmin = new TopicAdmin(CONNECTION, TOPICS);
                Admin admin = Admin.create(CONNECTION.base("test"))) {
            topicAdmin.create(TOPICS.fixed());
            // With CreateTime, a test can write a heartbeat with a timestamp in the past.
            admin.incrementalAlterConfigs(Map.of(
                            new ConfigResource(ConfigResource.Type.TOPIC, TOPICS.edges()),
                            List.of(new AlterConfigOp(
                                    new ConfigEntry(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG, "CreateTime"),
                                    AlterConfigOp.OpType.SET))))
                    .all()
                    .get();
        }
    }

    @BeforeEach
    void leave() throws Exception {
        createTopic();
        send(TOPICS.interests(), "n|air/#|" + edge);
        store("of-" + edge, edge.value(), Map.of());
    }

    @AfterEach
    void close() {
        removal.close();
        log.close();
        producer.close();
        admin.close();
    }

    @AfterAll
    static void stopKafka() {
        KAFKA.close();
    }

    @Test
    void shouldRemoveAllThatIsThere() throws Exception {
        heartbeat(EXPIRY);
        removal.begin(edge);
        assertThat(leftovers()).isEmpty();
        assertThat(phase()).isEqualTo(RemovalPhase.WAITING);
        assertThat(log.registry().lease(edge)).isNull();

        removal.resume(edge);

        assertRemoved();
    }

    @Test
    void shouldKeepAllThatASessionOfAnotherReleaseNeeds() throws Exception {
        SessionKey subscription = new SessionKey("of-" + edge, edge.value(), SessionKey.SUBSCRIPTION_PREFIX + "t");
        put(
                subscription,
                ByteBuffer.allocate(Framing.HEADER_BYTES)
                        .putInt(1, SchemaIds.BASE + 999)
                        .array());
        heartbeat(EXPIRY);
        List<Object> before = leftovers();

        removal.begin(edge);
        removal.resume(edge);

        assertThat(leftovers()).isNotEmpty().hasSameSizeAs(before);
        assertThat(phase()).isEqualTo(RemovalPhase.WAITING);
        assertThat(hasTopic()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3_600})
    void shouldGiveAnEdgeTimeToStartAfterTheWholeSystemWasStopped(int stoppedSeconds) throws Exception {
        Duration expiry = Duration.ofSeconds(4);
        heartbeat(Duration.ofSeconds(stoppedSeconds));
        heartbeat(OTHER, Duration.ZERO);
        long from = end(TOPICS.edges());
        long startedAt = System.currentTimeMillis();

        try (var _ = EdgeExpiry.start(CONNECTION, TOPICS, config.group(), expiry, meters, () -> true)) {
            awaitFirstPing(from, startedAt + expiry.toMillis());
        }
    }

    @Test
    void shouldKeepTheSessionsOfAnEdgeWhileNoOtherEdgeCanAdoptThem() throws Exception {
        Duration expiry = Duration.ofSeconds(1);
        heartbeat(EXPIRY);
        for (EdgeId ofAnotherTest : log.registry().leases().keySet()) {
            heartbeat(ofAnotherTest, EXPIRY);
        }
        long from = end(TOPICS.edges());

        try (var _ = EdgeExpiry.start(CONNECTION, TOPICS, config.group(), expiry, meters, () -> true)) {
            // Each scan writes a probe, and there are at most ten scans in the time of the expiry.
            await().until(() -> end(TOPICS.edges()) >= from + 25);
            assertThat(leftovers()).hasSize(2);
            long startedAt = System.currentTimeMillis();
            heartbeat(OTHER, Duration.ZERO);

            awaitFirstPing(from, startedAt);
        }
    }

    private void awaitFirstPing(long from, long notBefore) {
        await().untilAsserted(() -> assertThat(records(TOPICS.edges(), from))
                .filteredOn(record -> Arrays.equals(record.key(), Keys.leasePing(edge)))
                .first()
                .satisfies(ping -> assertThat(ping.timestamp()).isGreaterThanOrEqualTo(notBefore)));
    }

    @Test
    void shouldEndTheSessionsThatItStillOwnsAndPublishTheirWills() throws Exception {
        Publication retained = Publication.newBuilder(PUBLICATION)
                .setRetain(true)
                .setPayload(ByteBuffer.wrap(new byte[] {1}))
                .build();
        String bridged = Keys.withoutEntity("t");
        storeWill("car", "x", PUBLICATION);
        put(new SessionKey("car", edge.value(), SessionKey.WILL_PREFIX + "unreadable"), new byte[] {1});
        storeWill("plain", bridged, retained);
        storeWill("moved", "y", PUBLICATION);
        store("moved", "other", Map.of());
        heartbeat(EXPIRY);
        long before = end(TOPICS.publications());

        removal.begin(edge);

        List<ConsumerRecord<byte[], byte[]>> published = records(TOPICS.publications(), before);
        assertThat(published)
                .extracting(record -> new String(record.key(), StandardCharsets.UTF_8))
                .containsExactlyInAnyOrder("x", bridged);
        Publication publication = Framing.decode(published.get(0).value(), Publication.class);
        assertThat(publication.getPublicationId()).isEqualTo(PUBLICATION.getPublicationId());
        assertThat(publication.getEventTime()).as("expires from now on").isGreaterThan(PUBLICATION.getEventTime());
        assertThat(records(TOPICS.retained(), Partitions.partitionOf(new RetainedKey("t", bridged).bytes(), 12), 0))
                .filteredOn(record -> !Keys.isProbe(record.key()))
                .singleElement()
                .satisfies(record -> assertThat(Framing.decode(record.value(), Publication.class)
                                .getPayload())
                        .isEqualTo(retained.getPayload()));
        assertThat(sessions().clients()).contains("moved").doesNotContain("car", "plain", "of-" + edge);
        assertThat(meters.counter("hereabouts.resolver.wills").count()).isEqualTo(2);

        removal.resume(edge);
        assertThat(end(TOPICS.publications())).isEqualTo(before + 2);
    }

    @Test
    void shouldKeepItsKafkaTopicWhileAnAdoptedSessionNeedsIt() throws Exception {
        store("adopted", "other", Map.of(TOPICS.deliveries(edge), 0L));
        heartbeat(EXPIRY);
        removal.begin(edge);

        removal.resume(edge);
        assertThat(phase()).isEqualTo(RemovalPhase.WAITING);
        assertThat(hasTopic()).isTrue();

        store("adopted", "other", Map.of());
        // A new instance is needed because the first one caches for minutes that the Kafka topic is still in use.
        try (EdgeRemoval next = new EdgeRemoval(CONNECTION, TOPICS, config.group(), EXPIRY, log, meters)) {
            next.resume(edge);
        }
        assertRemoved();
    }

    @Test
    void shouldLeaveAnEdgeAloneThatAnswersInTheLastMoment() throws Exception {
        heartbeat(EXPIRY.minusMinutes(1));

        removal.begin(edge);

        assertStays();
        assertThat(leftovers()).hasSize(2);
    }

    @Test
    void shouldLeaveAnEdgeAloneThatReturnsWhileOthersAreWaitedFor() throws Exception {
        heartbeat(EXPIRY);
        removal.begin(edge);
        heartbeat(Duration.ZERO);

        removal.resume(edge);

        assertStays();
    }

    @Test
    void shouldWaitForResolversAndThenForRouters() throws Exception {
        heartbeat(EXPIRY);
        commit(config.group(), TOPICS.interests(), 0);
        commit(TOPICS.routerGroup(), TOPICS.filters(), 0);
        removal.begin(edge);
        removal.resume(edge);
        assertThat(phase())
                .as("no resolver has read that the interests are gone")
                .isEqualTo(RemovalPhase.WAITING);

        commit(config.group(), TOPICS.interests(), 1_000);
        send(TOPICS.filters(), "I|n|air/#|" + edge);
        removal.resume(edge);
        assertThat(phase()).as("no router has read that the filters are gone").isEqualTo(RemovalPhase.WAITING);
        assertThat(hasTopic()).isTrue();

        commit(TOPICS.routerGroup(), TOPICS.filters(), 1_000);
        removal.resume(edge);

        assertRemoved();
    }

    @Test
    void shouldGoOnWhereAFormerOwnerWasKilled() throws Exception {
        for (RemovalPhase phase : RemovalPhase.values()) {
            send(TOPICS.interests(), "n|air/#|" + edge);
            heartbeat(EXPIRY);
            enter(phase);
            if (phase != RemovalPhase.WITHDRAWING) {
                log.write(Keys.lease(edge), null);
            }
            log.readToEnd();
            for (int step = 0; step < 4 && log.registry().removal(edge) != null; step++) {
                removal.resume(edge);
            }
            assertRemoved();
            createTopic();
        }
    }

    @Test
    void shouldNotDeleteTheTopicOfAnEdgeThatReturnedBefore() throws Exception {
        heartbeat(Duration.ZERO);
        enter(RemovalPhase.DELETING);
        log.readToEnd();

        removal.resume(edge);

        assertStays();
        assertThat(leftovers()).hasSize(2);
    }

    /**
     * A heartbeat after the phase DELETING comes from an edge process that has not noticed the removal yet. A newly
     * started edge would wait instead.
     */
    @Test
    void shouldRemoveWhatAProcessWroteThatHadNotNoticed() throws Exception {
        heartbeat(EXPIRY);
        removal.begin(edge);
        send(TOPICS.interests(), "n|noise/#|" + edge);
        enter(RemovalPhase.DELETING);
        heartbeat(Duration.ZERO);
        log.readToEnd();

        removal.resume(edge);
        assertThat(leftovers()).isEmpty();
        assertThat(phase()).isEqualTo(RemovalPhase.WAITING);
    }

    private void assertRemoved() throws Exception {
        log.readToEnd();
        assertThat(log.registry().removal(edge)).isNull();
        assertThat(log.registry().lease(edge)).isNull();
        assertThat(leftovers()).isEmpty();
        // The controller has deleted the Kafka topic, but the broker that is queried learns of that a moment later.
        await().until(() -> !hasTopic());
        assertThat(count("removed")).isPositive();
    }

    private void assertStays() throws Exception {
        log.readToEnd();
        assertThat(log.registry().removal(edge)).isNull();
        assertThat(log.registry().lease(edge)).isNotNull();
        assertThat(hasTopic()).isTrue();
        assertThat(count("returned")).isEqualTo(1);
        assertThat(count("removed")).isZero();
    }

    private void createTopic() throws Exception {
        try (TopicAdmin topicAdmin = new TopicAdmin(CONNECTION, TOPICS)) {
            topicAdmin.create(List.of(TOPICS.deliveriesOf(edge)));
        }
    }

    private double count(String outcome) {
        return meters.counter("hereabouts.resolver.edges", "outcome", outcome).count();
    }

    private RemovalPhase phase() {
        Removal now = Objects.requireNonNull(log.registry().removal(edge));
        return now.phase();
    }

    /** Returns the interests and the session claims that the edge still has in Kafka. */
    private List<Object> leftovers() {
        List<Object> left = new ArrayList<>(StoredInterest.find(CONNECTION, TOPICS, edge));
        StoredSessions sessions = sessions();
        sessions.clients().stream()
                .flatMap(client -> sessions.owner(client).stream())
                .filter(owner -> owner.edge().equals(edge.value()))
                .forEach(left::add);
        return left;
    }

    private static StoredSessions sessions() {
        return StoredSessions.read(CONNECTION, TOPICS, client -> true);
    }

    /** Stores a session of the edge {@code owner}: a claim, whose id is the edge id, and a cursor. */
    private void store(String client, String owner, Map<String, Long> needs) throws Exception {
        ByteBuffer none = ByteBuffer.allocate(0);
        StoredQueue queue = new StoredQueue(
                owner, 0L, List.of(), true, false, List.of(), none, 0L, 0, none, needs, 0L, false, List.of(), null);
        put(
                new SessionKey(client, owner, SessionKey.CLAIM),
                Framing.encode(new SessionClaim(owner, null, false, null)));
        put(
                new SessionKey(client, owner, SessionKey.CURSOR),
                Framing.encode(new SessionCursor(60L, null, "", false, List.of(), null, queue, null)));
    }

    private void storeWill(String client, String key, Publication publication) throws Exception {
        store(client, edge.value(), Map.of());
        put(
                new SessionKey(client, edge.value(), SessionKey.WILL_PREFIX + 1),
                Framing.encode(new Will(key, 3600L, ByteBuffer.wrap(Framing.encode(publication)))));
    }

    private boolean hasTopic() throws Exception {
        return admin.listTopics().names().get().contains(TOPICS.deliveries(edge));
    }

    /** Writes a heartbeat of the edge whose Kafka timestamp is the given time in the past. */
    private void heartbeat(Duration ago) throws Exception {
        heartbeat(edge, ago);
    }

    private void heartbeat(EdgeId of, Duration ago) throws Exception {
        byte[] lease = Framing.encode(new EdgeLease("h", 1, 1, "run", "", 0L, "", false));
        producer.send(new ProducerRecord<>(
                        TOPICS.edges(), 0, System.currentTimeMillis() - ago.toMillis(), Keys.lease(of), lease))
                .get();
        log.readToEnd();
    }

    private void enter(RemovalPhase phase) throws Exception {
        log.write(
                Keys.edgeRemoval(edge), Framing.encode(new io.hereabouts.schemas.avro.EdgeRemoval(phase.name(), "h")));
    }

    private void commit(String group, String topic, long offset) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> offsets = new java.util.HashMap<>();
        int partitions = Objects.requireNonNull(admin.describeTopics(List.of(topic))
                        .allTopicNames()
                        .get()
                        .get(topic))
                .partitions()
                .size();
        for (int p = 0; p < partitions; p++) {
            offsets.put(new TopicPartition(topic, p), new OffsetAndMetadata(offset));
        }
        admin.alterConsumerGroupOffsets(group, offsets).all().get();
    }

    private void put(SessionKey key, byte[] value) throws Exception {
        producer.send(new ProducerRecord<>(TOPICS.sessions(), 0, key.bytes(), value))
                .get();
    }

    private long end(String topic) {
        return records(topic, 0).stream()
                .mapToLong(record -> record.offset() + 1)
                .max()
                .orElse(0);
    }

    private static List<ConsumerRecord<byte[], byte[]>> records(String topic, long from) {
        return records(topic, 0, from);
    }

    private static List<ConsumerRecord<byte[], byte[]>> records(String topic, int number, long from) {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        TopicPartition partition = new TopicPartition(topic, number);
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(CONNECTION.consumer("test"))) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, from);
            long end = Objects.requireNonNull(
                    consumer.endOffsets(List.of(partition)).get(partition));
            while (consumer.position(partition) < end) {
                consumer.poll(Duration.ofMillis(100)).forEach(records::add);
            }
        }
        return records;
    }

    private void send(String topic, String key) throws Exception {
        producer.send(new ProducerRecord<>(
                        topic, key.getBytes(java.nio.charset.StandardCharsets.UTF_8), new byte[] {1}))
                .get();
    }
}
