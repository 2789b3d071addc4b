package io.hereabouts.tracker.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.rules.store.RulesStore;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.tracker.Tracker;
import io.hereabouts.tracker.TrackerConfig;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a tracker aborts the open transactions of former members of its consumer group, and no others. */
class AbandonedTransactionsIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String DEAD = "-0a0a0a0a-0000-4000-8000-000000000001";
    private static final String ALIVE = "-0b0b0b0b-0000-4000-8000-000000000002";

    private final Started started = new Started();

    @TempDir
    Path directory;

    private KafkaConnection kafka;
    private TopicCatalogue topics;
    private Admin admin;

    @BeforeEach
    void createTopics() throws Exception {
        TestKafka shared = started.add(TestKafka.shared());
        // The sample settings of some providers have a client id, which would hide the process id of a member.
        kafka = new KafkaConnection(shared.bootstrapServers(), Map.of("client.id", "sample"));
        topics = Settings.topics(settings(shared.prefix(), "data"));
        admin = started.add(Admin.create(kafka.base("test")));
        try (TopicAdmin creator = new TopicAdmin(kafka, topics)) {
            creator.create(topics.fixed());
            creator.create(topics.ofGeneration());
        }
    }

    @AfterEach
    void stop() {
        started.close();
    }

    @Test
    void shouldAbortTheTransactionOfAKilledTrackerWhenTheGroupRebalances() throws Exception {
        String group = topics.trackerGroup();
        Tracker survivor = launch("survivor");
        Tracker leaving = launch("leaving");
        await().atMost(TIMEOUT)
                .until(() -> survivor.notReady().isEmpty()
                        && leaving.notReady().isEmpty()
                        && members(group).size() == 2
                        && transactionalIds().size() == 2);
        // Kafka Streams does not promise the form of its ids, so the real ones are compared with the expected form.
        assertThat(transactionalIds()).allMatch(id -> id.matches(group + "-[-0-9a-f]{36}-1"));
        assertThat(new AbandonedTransactions(kafka, group).withoutMember(transactionalIds(), members(group)))
                .isEmpty();
        var killed = openTransaction(group + DEAD + "-1");

        leaving.close();

        await().atMost(TIMEOUT).until(() -> stateOf(group + DEAD + "-1") == TransactionState.EMPTY);
        assertThatThrownBy(killed::commitTransaction).isInstanceOf(KafkaException.class);
    }

    @Test
    void shouldAbortTheTransactionOfAKilledAggregatorAtTheStart() throws Exception {
        try (RulesStore rules = new RulesStore(kafka, topics)) {
            rules.set("""
                    collections: {districts: {geofences: {stages: [{categories: [district]}]}}}
                    aggregates: {buses: {collection: districts}}
                    """, "test");
        }
        String id = topics.aggregatorGroup() + DEAD + "-1";
        openTransaction(id);
        assertThat(stateOf(id)).isEqualTo(TransactionState.ONGOING);

        launch("successor");

        await().atMost(TIMEOUT).until(() -> stateOf(id) == TransactionState.EMPTY);
    }

    @Test
    void shouldSpareTheTransactionsOfMembersAndOfOtherApplications() throws Exception {
        String group = topics.trackerGroup();
        join(group, group + ALIVE + "-StreamThread-1-consumer", Map.of());
        var spared = List.of(
                openTransaction(group + ALIVE + "-1"),
                openTransaction(topics.aggregatorGroup() + DEAD + "-1"),
                openTransaction(group + ".g2" + DEAD + "-1"),
                openTransaction(group + "-other"));
        openTransaction(group + ALIVE + "-2");
        openTransaction(group + DEAD + "-1");

        abortOnce(group);

        assertThat(stateOf(group + ALIVE + "-2")).isEqualTo(TransactionState.EMPTY);
        assertThat(stateOf(group + DEAD + "-1")).isEqualTo(TransactionState.EMPTY);
        spared.forEach(KafkaProducer::commitTransaction);
    }

    @Test
    void shouldAbortNothingIfTheTransactionalIdOfAMemberIsUncertain() throws Exception {
        String named = topics.prefix() + "named";
        join(named, "sample-StreamThread-1-consumer", Map.of());
        String fixed = topics.prefix() + "static";
        join(fixed, fixed + DEAD + "-StreamThread-1-consumer", Map.of(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG, "one"));

        for (String group : List.of(named, fixed)) {
            var producer = openTransaction(group + ALIVE + "-1");
            abortOnce(group);
            assertThat(stateOf(group + ALIVE + "-1")).isEqualTo(TransactionState.ONGOING);
            producer.commitTransaction();
        }
    }

    private void abortOnce(String group) throws Exception {
        new AbandonedTransactions(kafka, group).abort(admin);
    }

    private StackSettings settings(String prefix, String data) throws Exception {
        String path = directory.resolve(data).toString();
        return Settings.load(
                Optional.empty(), Map.of("topics.prefix", prefix, "topics.partitions", "2", "data", path), Map.of());
    }

    private Tracker launch(String name) throws Exception {
        TrackerConfig config = TrackerConfig.of(settings(topics.prefix(), name), kafka, topics);
        return started.add(
                Tracker.launch(config, new InMemoryWorld(ResolutionLimits.DEFAULT), new SimpleMeterRegistry()));
    }

    private void join(String group, String clientId, Map<String, Object> more) {
        Map<String, Object> settings = kafka.consumer(clientId);
        settings.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        settings.putAll(more);
        var consumer = started.add(new KafkaConsumer<byte[], byte[]>(settings));
        consumer.subscribe(List.of(topics.publications()));
        await().atMost(TIMEOUT).pollInSameThread().until(() -> {
            consumer.poll(Duration.ofMillis(100));
            return !consumer.assignment().isEmpty();
        });
    }

    /** Begins a transaction that Kafka does not abort by itself during the test. */
    private KafkaProducer<byte[], byte[]> openTransaction(String id) throws Exception {
        Map<String, Object> settings = kafka.producer(id);
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, id);
        settings.put(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, 600_000);
        var producer = new KafkaProducer<byte[], byte[]>(settings);
        started.add(() -> producer.close(Duration.ZERO));
        producer.initTransactions();
        producer.beginTransaction();
        // The result is ignored, because a tracker may abort the transaction before the record is acknowledged.
        var _ = producer.send(new ProducerRecord<>(topics.events(), new byte[1], new byte[1]));
        producer.flush();
        return producer;
    }

    private Collection<MemberDescription> members(String group) throws Exception {
        return admin.describeConsumerGroups(List.of(group)).all().get().values().stream()
                .flatMap(description -> description.members().stream())
                .toList();
    }

    private List<String> transactionalIds() throws Exception {
        return admin.listTransactions().all().get().stream()
                .map(TransactionListing::transactionalId)
                .filter(id -> id.startsWith(topics.prefix()))
                .toList();
    }

    private TransactionState stateOf(String id) throws Exception {
        return admin.describeTransactions(List.of(id)).description(id).get().state();
    }
}
