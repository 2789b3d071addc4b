package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.CommandResult;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.HangingTransactions;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TransactionInspector;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.LogFiles;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.testkit.process.WebhookReceiver;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.feed.WorldWriter;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Cuts the ends of the partitions in which Kafka keeps the state and the markers of transactions. */
class LostTransactionsIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final TopicCatalogue TOPICS = new TopicCatalogue("hereabouts.", 2, (short) 1, Duration.ofDays(1));

    private final Started started = new Started();
    private final int port = Ports.free();
    private final KafkaConnection kafka = KafkaConnection.to("127.0.0.1:" + port);

    @TempDir
    Path directory;

    @AfterEach
    void stop() {
        started.close();
    }

    @Test
    @Tag("chaos")
    void shouldProduceEventsStateAndHistoryAfterAPowerCutUnderLoad() throws Exception {
        WebhookReceiver receiver = started.add(new WebhookReceiver(0));
        Path rules = Files.writeString(directory.resolve("rules.yaml"), """
                alarms: {hot: {topic: cargo, raise: 'payload.celsius > 8'}}
                history: {all: {topic: cargo}}
                webhooks: {all: {events: '#', url: '%s', body: '{{entity}}'}}
                """.formatted(receiver.url("/")));
        Jvm jvm = Launcher.up(directory)
                .settings(Map.of("topics.partitions", 1, "rules.file", rules, "kafka.port", port));

        ChildProcess up = started.add(jvm.start());
        MqttTestClient load = started.add(MqttTestClient.connected(up.port("mqtt"), "load"));
        List<LogFiles> moments = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            int posts = receiver.posts().size();
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(10)).until(() -> {
                publish(load, "old-" + UUID.randomUUID());
                return receiver.posts().size() > posts + 50;
            });
            moments.add(LogFiles.measure(directory.resolve("kafka")));
        }
        up.kill();
        assertThat(moments.get(0).cutBack("__transaction_state-0")).isPositive();
        moments.get(1).cutBack("hereabouts.(events|state)-0");
        moments.get(2).cutBack("__consumer_offsets-0|.*changelog-0");
        for (String topic : List.of(
                TOPICS.events(), TOPICS.state(), TOPICS.trackerChangelog().name())) {
            tearLastBatch(topic);
        }

        ChildProcess restarted = started.add(jvm.start());
        Http console = new Http(restarted.port("console"));
        MqttTestClient van = started.add(MqttTestClient.connected(restarted.port("mqtt"), "van"));
        van.subscribe("$hereabouts/events/hot/raised", MqttQos.AT_LEAST_ONCE);
        publish(van, "van7");

        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(van.payloads()).anyMatch(event -> event.contains("van7"));
            assertThat(receiver.posts()).anyMatch(post -> post.body().equals("van7"));
            assertThat(console.get("/api/state/van7").body()).contains("\"celsius\":20");
            assertThat(console.get("/api/events?entity=van7").body()).contains("\"raised\"");
            assertThat(console.get("/api/history/series?entity=van7&field=celsius&step=3600")
                            .body())
                    .contains("\"count\":1");
        });
    }

    /** Removes the last byte of a partition. Kafka then discards the last batch, which is usually a marker. */
    private void tearLastBatch(String topic) throws IOException {
        Path segment = directory.resolve("kafka/" + topic + "-0/00000000000000000000.log");
        try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
            file.truncate(file.size() - 1);
        }
    }

    private static void publish(MqttTestClient client, String entity) {
        client.publish("cargo", MqttQos.AT_LEAST_ONCE, "{\"celsius\":20}", "entity", entity);
    }

    @Test
    void shouldChangeTheWorldWithAHigherVersionAfterItsTransactionsWereLost() throws Exception {
        LogFiles flushed;
        long last = 0;
        EmbeddedKafka before = launchKafka();
        try (before;
                WorldWriter writer = WorldWriter.open(kafka, TOPICS)) {
            flushed = LogFiles.measure(directory);
            for (int i = 0; i < 5; i++) {
                last = writer.apply(changeInAllPartitions());
            }
        }
        flushed.cutBack("__transaction_state-0|hereabouts.entities-0");
        started.add(launchKafka());

        WorldWriter fenced = started.add(WorldWriter.open(kafka, TOPICS));
        WorldWriter writer = started.add(WorldWriter.open(kafka, TOPICS));

        assertThat(writer.apply(changeInAllPartitions())).isGreaterThan(last);
        assertThatThrownBy(() -> fenced.apply(changeInAllPartitions())).isInstanceOf(KafkaException.class);
    }

    @Test
    void shouldAbortOnlyHangingTransactionsOfThisSystem() throws Exception {
        long offset;
        LogFiles flushed;
        EmbeddedKafka before = launchKafka();
        try (before;
                Started producers = new Started()) {
            Producer<byte[], byte[]> known = begin("hereabouts.tracker-known", producers);
            Producer<byte[], byte[]> foreign = begin("foreign", producers);
            flushed = LogFiles.measure(directory);
            offset = known.send(new ProducerRecord<>(TOPICS.events(), 0, null, null))
                    .get()
                    .offset();
            commitOffset(foreign, "foreign");
            commitOffset(begin("forgotten", producers), "foreign.hereabouts.tracker");
            commitOffset(begin("hereabouts.tracker-forgotten", producers), TOPICS.trackerGroup());
        }
        flushed.cutBack("__transaction_state-0");
        started.add(launchKafka());
        begin("hereabouts.healthy", started)
                .send(new ProducerRecord<>(TOPICS.events(), 1, null, null))
                .get();
        Admin admin = started.add(Admin.create(kafka.base("test")));
        TransactionInspector inspector = started.add(new TransactionInspector(kafka, "test-inspector", TOPICS));
        assertThat(inspector.hanging()).hasSize(2);
        assertDoctorPrintsTheCommandToAbort(offset);

        started.add(new HangingTransactions(kafka, TOPICS));

        await().atMost(TIMEOUT).until(() -> inspector.hanging().isEmpty());
        assertThat(openIn(admin, TOPICS.events(), 0)).isZero();
        assertThat(openIn(admin, TOPICS.events(), 1)).as("healthy").isOne();
        assertThat(openIn(admin, "__consumer_offsets", 0))
                .as("of other applications")
                .isEqualTo(2);
    }

    private void assertDoctorPrintsTheCommandToAbort(long offset) {
        CommandResult doctor = CommandResult.of(
                new String[] {"doctor", "-p", "1"}, "--set=kafka.bootstrap-servers=" + kafka.bootstrapServers());

        assertThat(doctor.out().lines())
                .filteredOn(line -> line.contains(" transactions "))
                .singleElement()
                .asString()
                .startsWith("FAILED")
                .contains("kafka-transactions.sh --bootstrap-server " + kafka.bootstrapServers()
                        + " abort --topic hereabouts.events --partition 0 --start-offset " + offset)
                .doesNotContain("--partition 1");
    }

    private Producer<byte[], byte[]> begin(String id, Started owner) {
        Map<String, Object> settings = kafka.producer(id);
        settings.putAll(Map.of("transactional.id", id, "transaction.timeout.ms", 600_000));
        Producer<byte[], byte[]> producer = new KafkaProducer<>(settings);
        // A graceful close would abort the transaction.
        owner.add(() -> producer.close(Duration.ZERO));
        producer.initTransactions();
        producer.beginTransaction();
        return producer;
    }

    private void commitOffset(Producer<byte[], byte[]> producer, String group) {
        Map<String, Object> settings = kafka.consumer(group);
        settings.put("group.id", group);
        try (var consumer = new KafkaConsumer<byte[], byte[]>(settings)) {
            producer.sendOffsetsToTransaction(
                    Map.of(new TopicPartition(TOPICS.events(), 0), new OffsetAndMetadata(0)), consumer.groupMetadata());
        }
    }

    private static long openIn(Admin admin, String topic, int number) throws Exception {
        TopicPartition partition = new TopicPartition(topic, number);
        return admin.describeProducers(List.of(partition)).partitionResult(partition).get().activeProducers().stream()
                .filter(producer -> producer.currentTransactionStartOffset().isPresent())
                .count();
    }

    private static ChangeSet changeInAllPartitions() {
        ChangeSet.Builder changes = ChangeSet.builder();
        IntStream.range(0, 20).forEach(i -> changes.delete(EntityId.of("site/" + i)));
        return changes.build();
    }

    private EmbeddedKafka launchKafka() throws Exception {
        EmbeddedKafka broker = EmbeddedKafka.launch(directory, port);
        try (TopicAdmin admin = new TopicAdmin(kafka, TOPICS)) {
            admin.create(TOPICS.fixed().stream()
                    .filter(topic -> Set.of(TOPICS.entities(), TOPICS.events()).contains(topic.name()))
                    .toList());
        }
        return broker;
    }
}
