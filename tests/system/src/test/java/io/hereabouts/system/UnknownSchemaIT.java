package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.CommandResult;
import io.hereabouts.cli.launcher.Component;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.release.Release;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a process does with records that only another release can read, and with the stamp of a newer release. */
class UnknownSchemaIT {

    private static final int UNKNOWN_ID = SchemaIds.BASE + 999;
    private static final long SESSION_SECONDS = 3_600;

    /** For each client, the kind of record in its session that gets the unknown id. Some are within other records. */
    private static final Map<String, Integer> UNKNOWN_KINDS = Map.of(
            "claim", SchemaIds.SESSION_CLAIM,
            "cursor", SchemaIds.SESSION_CURSOR,
            "subscription", SchemaIds.STORED_SUBSCRIPTION,
            "queue", SchemaIds.QUEUE_PAGE,
            "will", SchemaIds.PUBLICATION);

    @TempDir
    Path directory;

    private Cluster cluster;

    @BeforeEach
    void createTopics() throws Exception {
        cluster = new Cluster(directory, 1);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldKeepTheRecordsRefuseTheirClientsAndNameThem() throws Exception {
        try (EmbeddedStack stack = cluster.startStack(Cluster.CITY.entities());
                MqttTestClient device = MqttTestClient.connected(stack.mqttPort(), "device")) {
            Stream.concat(UNKNOWN_KINDS.keySet().stream(), Stream.of("readable", "deleted"))
                    .forEach(client -> leaveSession(stack.mqttPort(), client));
            device.subscribe("news", AT_LEAST_ONCE);
            device.blocking()
                    .publishWith()
                    .topic("news")
                    .qos(AT_LEAST_ONCE)
                    .retain(true)
                    .payload(new byte[] {'a'})
                    .send();
            await().until(() -> device.payloads().contains("a"));
        }
        List<ConsumerRecord<byte[], byte[]>> originals = new ArrayList<>();
        for (var kind : UNKNOWN_KINDS.entrySet()) {
            originals.addAll(disguise(cluster.topics.sessions(), kind.getKey() + "\0", kind.getValue()));
        }
        originals.addAll(disguise(cluster.topics.retained(), "news", SchemaIds.PUBLICATION));
        originals.addAll(disguise(cluster.topics.entities(), Cluster.neighbor(), SchemaIds.ENTITY));
        assertThat(disguise(cluster.topics.sessions(), "deleted\0", SchemaIds.SESSION_CURSOR))
                .hasSize(1);
        Predicate<String> isAffected = key -> UNKNOWN_KINDS.containsKey(key.split("\0", -1)[0]);
        Map<String, String> sessions = values(cluster.topics.sessions(), isAffected);

        try (EmbeddedStack stack = cluster.startServedStack(List.of()).stack()) {
            for (String client : UNKNOWN_KINDS.keySet()) {
                try (MqttTestClient refused = MqttTestClient.create(stack.mqttPort(), client)) {
                    assertThat(refused.tryConnect()).as(client).isEqualTo(0x88);
                }
            }
            assertResumes(stack.mqttPort(), "readable", "a");
            assertThat(command("clients", "show", "deleted").err())
                    .contains("'deleted' is kept, but cannot be read", String.valueOf(UNKNOWN_ID));
            assertThat(command("clients", "disconnect", "deleted", "--end-session")
                            .code())
                    .isZero();
            await().until(() -> values(cluster.topics.sessions(), key -> key.startsWith("deleted\0"))
                    .isEmpty());
            // The last subscriber that the edge knows of leaves, and the routers must still deliver for the others.
            try (MqttTestClient leaving = MqttTestClient.connected(stack.mqttPort(), "readable")) {
                leaving.subscribe("other", AT_LEAST_ONCE);
                leaving.publish("news", AT_LEAST_ONCE, "b");
                leaving.publish("other", AT_LEAST_ONCE, "after b");
                await().until(() -> leaving.payloads().contains("after b"));
            }
            CommandResult doctor = command("doctor", "-p", String.valueOf(stack.mqttPort()));
            assertThat(doctor.code()).isOne();
            assertThat(doctor.out())
                    .containsPattern("FAILED +schemas .*" + UNKNOWN_ID)
                    .contains("5 keys in " + cluster.topics.sessions(), "'cursor ", "'news", Cluster.neighbor());
            assertThat(command("world", "export").err()).contains("another release has written");
        }

        assertThat(values(cluster.topics.sessions(), isAffected)).containsAllEntriesOf(sessions);
        for (ConsumerRecord<byte[], byte[]> original : originals) {
            write(original, original.value());
        }
        int port = cluster.startStack(List.of()).mqttPort();
        UNKNOWN_KINDS.keySet().forEach(client -> assertResumes(port, client, "a", "b"));
        await().until(() -> values(cluster.topics.sessions(), key -> key.contains(SessionKey.CHECKPOINT_PREFIX))
                .isEmpty());
    }

    @Test
    void shouldStopAnEdgeRatherThanSkipADelivery() throws Exception {
        ChildProcess edge = cluster.startEdgeProcess("stopped").awaitReady();
        String deliveries = cluster.topics.deliveries(EdgeId.of("stopped"));

        write(new ProducerRecord<>(
                deliveries, bytes("van/7"), header(UNKNOWN_ID).getBytes(ISO_8859_1)));

        assertThat(edge.awaitExit(Duration.ofMinutes(1))).isOne();
        assertThat(edge.output()).contains("of " + deliveries + "-0", "schema id " + UNKNOWN_ID, "The record is kept");
        assertThat(command("doctor", "-p", String.valueOf(Ports.free())).out())
                .contains("1 key in " + deliveries + " ('van/7')");
    }

    @Test
    void shouldChangeNothingInKafkaThatNeedsANewerRelease() throws Exception {
        write(new ProducerRecord<>(cluster.topics.releases(), bytes("needs/99.1.0"), bytes("99.1.0")));
        Map<String, Map<String, String>> before = allValues();
        String refusal = "needs Hereabouts 99.1.0 or newer, but this is " + Release.CURRENT;

        assertThatThrownBy(() -> cluster.startStack(Cluster.CITY.entities())).hasMessageContaining(refusal);
        for (Component.Kind kind : Component.Kind.values()) {
            assertThatThrownBy(() -> Component.start(kind, cluster.settings(), waits -> {}))
                    .hasMessageContaining(refusal);
        }
        for (String words : List.of("topics init", "topics expand --partitions 2", "world generate", "world list")) {
            assertThat(command(words.split(" ")).err()).as(words).contains(refusal);
        }

        assertThat(allValues()).isEqualTo(before);
    }

    @Test
    void shouldChangeNothingInADirectoryThatNeedsANewerRelease() throws Exception {
        Path data = Files.createDirectories(directory.resolve("data/field")).getParent();
        Files.createFile(data.resolve("needs-hereabouts-99.1.0"));
        Files.createFile(data.resolve("field/needs-hereabouts-99.1.0"));

        assertThat(Launcher.up(data).start().awaitFailure()).contains("needs Hereabouts 99.1.0 or newer");
        assertThat(Launcher.command("edge")
                        .settings(Map.of(
                                "edge.mode", "field", "edge.id", "bus", "data", data, "mqtt.port", 0, "http.port", 0))
                        .start()
                        .awaitFailure())
                .contains("needs Hereabouts 99.1.0 or newer");

        try (Stream<Path> files = Files.walk(data)) {
            assertThat(files.filter(Files::isRegularFile)).hasSize(2);
        }
    }

    /** Leaves an offline session with a subscription and a delayed will. */
    private static void leaveSession(int port, String id) {
        try (MqttTestClient client = MqttTestClient.create(port, id)) {
            client.startSessionWithDelayedWill(SESSION_SECONDS, "wills", "will");
            client.subscribe("news", AT_LEAST_ONCE);
            client.disconnectWithWill();
        }
    }

    private static void assertResumes(int port, String id, String... queued) {
        try (MqttTestClient client = MqttTestClient.create(port, id)) {
            assertThat(client.resumeSession(SESSION_SECONDS)).as(id).isTrue();
            await().untilAsserted(() -> assertThat(client.payloads()).as(id).containsExactly(queued));
        }
    }

    /**
     * Gives the unknown id to the records of one kind, whose keys begin with a prefix.
     *
     * @return the original records
     */
    private List<ConsumerRecord<byte[], byte[]>> disguise(String topic, String keyPrefix, int id) throws Exception {
        List<ConsumerRecord<byte[], byte[]>> originals =
                lastRecords(topic, key -> key.startsWith(keyPrefix)).values().stream()
                        .filter(record -> text(record.value()).contains(header(id)))
                        .toList();
        assertThat(originals).as(keyPrefix).isNotEmpty();
        for (ConsumerRecord<byte[], byte[]> record : originals) {
            write(
                    record,
                    text(record.value()).replace(header(id), header(UNKNOWN_ID)).getBytes(ISO_8859_1));
        }
        return originals;
    }

    private Map<String, ConsumerRecord<byte[], byte[]>> lastRecords(String topic, Predicate<String> keys) {
        Map<String, ConsumerRecord<byte[], byte[]>> last = new LinkedHashMap<>();
        TopicReader.readAll(
                cluster.kafka,
                topic,
                record -> last.compute(
                        text(record.key()), (key, _) -> keys.test(key) && record.value() != null ? record : null));
        return last;
    }

    private Map<String, String> values(String topic, Predicate<String> keys) {
        Map<String, String> values = new LinkedHashMap<>();
        lastRecords(topic, keys).forEach((key, record) -> values.put(key, text(record.value())));
        return values;
    }

    private Map<String, Map<String, String>> allValues() throws Exception {
        Map<String, Map<String, String>> all = new LinkedHashMap<>();
        try (TopicAdmin admin = new TopicAdmin(cluster.kafka, cluster.topics)) {
            for (TopicSpec topic : admin.installed()) {
                all.put(topic.name(), values(topic.name(), key -> true));
            }
        }
        return all;
    }

    private void write(ConsumerRecord<byte[], byte[]> like, byte[] value) throws Exception {
        write(new ProducerRecord<>(like.topic(), like.partition(), like.key(), value, like.headers()));
    }

    private void write(ProducerRecord<byte[], byte[]> record) throws Exception {
        try (var producer = new KafkaProducer<byte[], byte[]>(cluster.kafka.producer("other-release"))) {
            producer.send(record).get();
        }
    }

    private CommandResult command(String... words) {
        return CommandResult.of(
                words,
                "--kafka",
                cluster.kafka.bootstrapServers(),
                "--set",
                "topics.prefix=" + cluster.topics.prefix());
    }

    private static String header(int id) {
        return text(ByteBuffer.allocate(Framing.HEADER_BYTES).putInt(1, id).array());
    }

    private static String text(byte[] bytes) {
        return new String(bytes, ISO_8859_1);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
