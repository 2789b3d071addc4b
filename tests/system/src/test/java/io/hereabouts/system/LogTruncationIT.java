package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.CommandResult;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.truncation.LogEnds;
import io.hereabouts.runtime.truncation.TruncationWatch;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.LogFiles;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.process.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka loses the last records of some partitions, as after a power cut, and uses their offsets again. */
class LogTruncationIT {

    private static final int OLD = 200;
    private static final int NEW = 40;
    private static final int EXPIRY = 3_600;

    private final TopicCatalogue topics = TopicCatalogue.withPartitions(1);
    private final int kafkaPort = Ports.free();
    private Path logs;
    private EmbeddedKafka kafka;
    private Cluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        logs = directory.resolve("kafka");
        kafka = EmbeddedKafka.launch(logs, kafkaPort);
        cluster = new Cluster(directory, kafka.bootstrapServers(), topics);
    }

    @AfterEach
    void stop() {
        cluster.close();
        kafka.close();
    }

    @Test
    void shouldReportTheLossAndDeliverEverythingNewAfterARestart() throws Exception {
        EmbeddedStack stack = startStack();
        LogFiles flushed = LogFiles.measure(logs);
        MqttTestClient before = client(stack, "subscriber").startSession(EXPIRY);
        before.subscribe("t", AT_LEAST_ONCE);
        publish(stack, "t", "old", OLD);
        await().until(() -> before.payloads().size() == OLD);
        publish(stack, "other", "kept", 1);
        before.disconnect();
        stack.close();

        restartKafka(flushed, "publications|deliveries.*|filters|interests");
        // Other records take the lost offsets, so that the end of the deliveries does not reveal the loss.
        writeProbes(topics.deliveries(EdgeId.of("a")), 2 * OLD);
        stack = startStack();

        MqttTestClient after = client(stack, "subscriber");
        assertThat(after.resumeSession(EXPIRY)).isTrue();
        MqttTestClient fresh = client(stack, "fresh").connect();
        fresh.subscribe("t", AT_LEAST_ONCE);
        List<String> sent = publish(stack, "t", "new", NEW);

        await().untilAsserted(() -> assertThat(after.payloads()).endsWith(sent.toArray(String[]::new)));
        assertThat(after.received()).anyMatch(LogTruncationIT::reportsLoss);
        await().untilAsserted(() -> assertThat(fresh.payloads())
                .hasSize(1 + NEW)
                .startsWith("old199")
                .containsSequence(sent));
        assertThat(retained(stack)).containsExactlyInAnyOrder("kept0", "new39");
        String[] doctor = {
            "doctor", "--set", "kafka.bootstrap-servers=" + kafka.bootstrapServers(), "--set", "topics.partitions=1"
        };
        assertThat(CommandResult.of(doctor, "--set", "mqtt.port=" + stack.mqttPort())
                        .out())
                .containsPattern("WARNING +truncation .*hereabouts.publications-0");
    }

    @Test
    void shouldReportTheLossAndDeliverEverythingNewWithoutARestart() throws Exception {
        EmbeddedStack stack = startStack();
        MqttTestClient online = client(stack, "online").connect();
        online.subscribe("t", AT_LEAST_ONCE);
        MqttTestClient offline = client(stack, "offline").startSession(EXPIRY);
        offline.subscribe("t", AT_LEAST_ONCE);
        offline.disconnect();
        LogFiles flushed = LogFiles.measure(logs);
        List<String> expected = new ArrayList<>(publish(stack, "t", "old", OLD));
        await().until(() -> online.payloads().size() == OLD);

        restartKafka(flushed, "publications|deliveries.*");
        MqttTestClient probe = client(stack, "probe").connect();
        await().ignoreExceptions().untilAsserted(() -> probe.publish("probe", AT_LEAST_ONCE, ""));
        List<String> sent = publish(stack, "t", "new", NEW);

        expected.addAll(sent);
        await().untilAsserted(() -> assertThat(online.payloads()).isEqualTo(expected));
        assertThat(online.received()).anyMatch(LogTruncationIT::reportsLoss);
        offline.resumeSession(EXPIRY);
        await().untilAsserted(() -> assertThat(offline.payloads()).endsWith(sent.toArray(String[]::new)));
        assertThat(offline.received()).anyMatch(LogTruncationIT::reportsLoss);
        assertThat(retained(stack)).containsExactly("new39");
    }

    @Test
    void shouldDeliverEverythingNewOnAnotherEdgeIfTheOldEdgeHasNotNoticedTheLoss() throws Exception {
        EmbeddedStack stack = startStack();
        MqttTestClient before = client(stack, "subscriber").startSession(EXPIRY);
        before.subscribe("t", AT_LEAST_ONCE);
        LogFiles flushed = LogFiles.measure(logs);
        publish(stack, "t", "old", OLD);
        await().until(() -> before.payloads().size() == OLD);
        before.disconnect();
        stack.close();

        restartKafka(flushed, "deliveries.*");
        stack = cluster.startStack(List.of(), "edge.id=b");
        // The new messages take the lost offsets in the deliveries of edge a, and then go beyond them.
        List<String> sent = publish(stack, "t", "new", OLD + NEW);
        await().until(() -> deliveriesOf("a") >= OLD + NEW);
        MqttTestClient after = client(stack, "subscriber");
        assertThat(after.resumeSession(EXPIRY)).isTrue();

        await().until(() -> after.payloads().contains(sent.getLast()));
        assertThat(after.payloads()).containsAll(sent);
        assertThat(after.received()).anyMatch(LogTruncationIT::reportsLoss);
    }

    private int deliveriesOf(String edge) {
        List<Long> offsets = new ArrayList<>();
        TopicReader.readAll(cluster.kafka, topics.deliveries(EdgeId.of(edge)), record -> offsets.add(record.offset()));
        return offsets.size();
    }

    @Test
    @Tag("chaos")
    void shouldStopAnEdgeWhoseSessionsAreLostAndThenAcceptAReleasedPacketId() throws Exception {
        EmbeddedStack stack = startStack();
        LogFiles flushed;
        try (RawMqtt device = RawMqtt.withSession(stack.mqttPort(), "device")) {
            assertThat(device.publishQos2(1, "t", "x", "open")).isZero();
            flushed = LogFiles.measure(logs);
            device.release(1);
        }
        // The edge writes a checkpoint each second, so the stored end of the sessions keeps changing.
        int ends = storedEnds(topics.sessions()).size();
        await().until(() -> storedEnds(topics.sessions()).size() > ends + 2);

        restartKafka(flushed, "sessions");

        assertThat(stack.end())
                .succeedsWithin(Duration.ofMinutes(2))
                .asString()
                .contains("Kafka has lost the last records of [hereabouts.sessions-0]");
        stack.close();
        EmbeddedStack restarted = startStack();
        await().until(() -> cluster.count("hereabouts.edge.dropped", "reason", "lost_in_kafka") > 0);
        MqttTestClient subscriber = client(restarted, "subscriber").connect();
        subscriber.subscribe("t", AT_LEAST_ONCE);
        try (RawMqtt device = RawMqtt.withSession(restarted.mqttPort(), "device")) {
            assertThat(device.publishQos2(1, "t", "x", "open")).isZero();
        }
        await().untilAsserted(() -> assertThat(subscriber.payloads()).containsExactly("open"));
    }

    @Test
    @Tag("chaos")
    void shouldAcceptANewMessageWhosePacketIdABackupStillHolds() throws Exception {
        try (EmbeddedStack stack = startStack();
                RawMqtt device = RawMqtt.withSession(stack.mqttPort(), "device")) {
            assertThat(device.publishQos2(1, "t", "x", "released after the backup"))
                    .isZero();
            assertThat(device.publishQos2(2, "t", "x", "resent")).isZero();
        }

        EmbeddedStack restored = startStack();
        MqttTestClient subscriber = client(restored, "subscriber").connect();
        subscriber.subscribe("t", AT_LEAST_ONCE);
        try (RawMqtt device = RawMqtt.withSession(restored.mqttPort(), "device")) {
            assertThat(device.publishAgain(2, 2, "t", "x", "resent")).isZero();
            assertThat(device.publishQos2(1, "t", "x", "new")).isZero();
        }

        await().untilAsserted(() -> assertThat(subscriber.payloads()).containsExactly("new"));
    }

    @Test
    @SuppressWarnings("try") // The watch works in the background.
    void shouldReportOnlyTheTruncatedPartitionAlthoughNobodyHasReadIt() throws Exception {
        LogFiles flushed = LogFiles.measure(logs);
        writeProbes(topics.publications(), 10);
        writeProbes(topics.events(), 10);
        try (TruncationWatch watch = TruncationWatch.start(cluster.kafka, topics)) {
            await().until(() -> !storedEnds(topics.publications()).isEmpty());
        }

        restartKafka(flushed, "publications");
        writeProbes(topics.publications(), 20);
        cluster.add(TruncationWatch.start(cluster.kafka, topics));

        await().untilAsserted(
                        () -> assertThat(LogEnds.read(cluster.kafka, topics).truncations())
                                .map(each -> each.truncation().toString())
                                .containsExactly("hereabouts.publications-0 (at least offsets 1 to 10)"));
    }

    private EmbeddedStack startStack() throws Exception {
        return cluster.startStack(List.of(), "edge.id=a");
    }

    /** Restarts Kafka without the later records of the topics whose names match a regular expression. */
    private void restartKafka(LogFiles flushed, String names) throws Exception {
        kafka.close();
        assertThat(flushed.cutBack(topics.prefix() + "(" + names + ")-\\d+")).isPositive();
        kafka = EmbeddedKafka.launch(logs, kafkaPort);
    }

    private MqttTestClient client(EmbeddedStack stack, String id) {
        return cluster.add(MqttTestClient.create(stack.mqttPort(), id));
    }

    /** Publishes retained messages, and returns their payloads when all have been acknowledged. */
    private static List<String> publish(EmbeddedStack stack, String topic, String prefix, int count) {
        List<String> payloads =
                IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
        try (MqttTestClient publisher = MqttTestClient.connected(stack.mqttPort(), "publisher")) {
            payloads.forEach(payload -> publisher
                    .blocking()
                    .publishWith()
                    .topic(topic)
                    .qos(AT_LEAST_ONCE)
                    .retain(true)
                    .payload(payload.getBytes(UTF_8))
                    .send());
        }
        return payloads;
    }

    private List<String> retained(EmbeddedStack stack) {
        MqttTestClient reader = client(stack, "reader").connect();
        reader.subscribe("#", AT_LEAST_ONCE);
        reader.publish("end", AT_LEAST_ONCE, "end");
        await().until(() -> reader.payloads().contains("end"));
        return reader.payloads().subList(0, reader.payloads().indexOf("end"));
    }

    private void writeProbes(String topic, int count) {
        try (var producer = new KafkaProducer<byte[], byte[]>(cluster.kafka.producer("test"))) {
            for (int i = 0; i < count; i++) {
                var _ = producer.send(new ProducerRecord<>(topic, Keys.probe(), null));
            }
        }
    }

    /** Returns the offsets of the records in {@code log-ends} that are about a topic. */
    private List<Long> storedEnds(String topic) {
        List<Long> offsets = new ArrayList<>();
        TopicReader.readAll(cluster.kafka, topics.logEnds(), record -> {
            if (new String(record.key(), UTF_8).equals("end " + topic + " 0")) {
                offsets.add(record.offset());
            }
        });
        return offsets;
    }

    private static boolean reportsLoss(Mqtt5Publish message) {
        return message.getUserProperties().asList().stream()
                .anyMatch(each -> each.getName().toString().equals("messages-lost"));
    }
}
