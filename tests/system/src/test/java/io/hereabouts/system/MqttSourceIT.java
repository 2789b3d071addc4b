package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_MOST_ONCE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.EdgeKeystore;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.testkit.stack.SharedStack;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code hereabouts source URL} as a process between a real broker and an edge. */
class MqttSourceIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int PARTITIONS = 2;
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String EMPTY_PROPERTY = "\46\0\0\0\0";

    /** The stack with default settings into which most tests copy. Each test starts its own broker. */
    private static final class Destination extends Cluster {

        final EmbeddedStack stack;

        Destination(Path directory) throws Exception {
            super(directory, PARTITIONS);
            try {
                stack = startStack(List.of());
            } catch (Exception e) {
                close();
                throw e;
            }
        }
    }

    @RegisterExtension
    static final SharedStack<Destination> STACK = SharedStack.of(Destination::new);

    @TempDir
    private Path directory;

    private Cluster cluster;

    @BeforeEach
    void useSharedCluster() {
        cluster = STACK.get();
    }

    /** Replaces the shared cluster by an empty one, for a test that needs other settings or other components. */
    private void useOwnCluster() throws Exception {
        cluster = cluster.add(
                new Cluster(Files.createDirectory(cluster.directory.resolve(cluster.name("own"))), PARTITIONS));
    }

    /** Returns a topic name or topic filter that no other test uses. */
    private String topic(String levels) {
        return cluster.name("copied/" + levels);
    }

    @Test
    void shouldLoseNothingWhenTheSourceAndTheEdgeAreKilled() throws Exception {
        Instant start = Instant.now().minusSeconds(3_000);
        List<JsonNode> feed = new ArrayList<>();
        for (int i = 0; i < 3_000; i++) {
            feed.add(JSON.readTree("""
                    {"topic": "/hfp/v1/journey/ongoing/bus/0012/%05d/1",
                     "payload": {"VP": {"tst": "%s", "lat": %s, "long": 24.9}}}
                    """.formatted(i % 100, start.plusSeconds(i), i % 100 == 7 ? null : 60.2)));
        }
        copyThroughKills(feed);
    }

    @Test
    @Tag("real-data")
    void shouldLoseNothingOfHelsinkisFeed() throws Exception {
        Path file = PublishedData.require("tracks/helsinki").resolve("tracks/helsinki/hfp-2018-10-09.ndjson.gz");
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
            List<JsonNode> feed =
                    JSON.readerFor(JsonNode.class).<JsonNode>readValues(in).readAll();
            assertThat(feed).hasSize(4_279);
            copyThroughKills(feed);
        }
    }

    /** Kills the source, and later its edge, each while the source has messages that the edge has not answered. */
    private void copyThroughKills(List<JsonNode> feed) throws Exception {
        useOwnCluster();
        EmbeddedStack stack = cluster.startStack(List.of(), "rules.file=../../docs/examples/devices.yaml");
        stack.startTracker(cluster.meters);
        ApiClient api = new ApiClient(stack.startConsole(cluster.meters).url(), "Accept", "*/*");
        MqttTestClient subscriber = subscriber(stack, "/hfp/#");
        ChildProcess edge = cluster.startEdgeProcess("killed", "mqtt.port=" + Ports.free());
        MosquittoBroker mosquitto = cluster.add(new MosquittoBroker(directory));
        MqttTestClient vehicles = cluster.add(MqttTestClient.connected(mosquitto.port, "vehicles"));
        ChildProcess source = source("mqtt://127.0.0.1:" + mosquitto.port, "/hfp/#", edge.port("mqtt"))
                .awaitReady();
        int third = feed.size() / 3;

        edge.pause();
        publish(vehicles, feed.subList(0, third));
        awaitMetric(source, "hereabouts_source_in_flight", 1_000);
        source.kill();
        edge.kill();
        edge = cluster.add(edge.restart()).awaitReady();
        publish(vehicles, feed.subList(third, 2 * third));
        source = cluster.add(source.restart()).awaitReady();
        assertThat(source.output()).contains("resumed session");
        awaitMetric(source, "hereabouts_source_published_total", 2 * third);

        edge.pause();
        publish(vehicles, feed.subList(2 * third, feed.size()));
        awaitMetric(source, "hereabouts_source_in_flight", 1_000);
        edge.kill();
        awaitReadiness(source, 503);
        cluster.add(edge.restart());
        awaitReadiness(source, 200);

        Map<String, List<String>> expected = byVehicle(
                feed.stream().map(message -> message.path("topic").asText() + "\n" + message.path("payload")));
        Supplier<Stream<String>> received = () ->
                subscriber.received().stream().map(message -> message.getTopic() + "\n" + MqttPackets.payload(message));
        long count = expected.values().stream().mapToLong(List::size).sum();
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(received.get().distinct().count()).isEqualTo(count));
        byVehicle(received.get())
                .forEach((vehicle, messages) -> assertThat(messages).isEqualTo(expected.get(vehicle)));
        List<String> located = feed.stream()
                .filter(message -> message.at("/payload/VP/lat").asDouble() != 0)
                .map(message -> vehicle(message.path("topic").asText()))
                .distinct()
                .toList();
        assertThat(located).hasSizeGreaterThan(90);
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(api.allPages("state?prefix=vehicle", "features"))
                        .filteredOn(feature -> feature.hasNonNull("geometry"))
                        .extracting(feature -> feature.path("id").asText())
                        .containsExactlyInAnyOrderElementsOf(located));
    }

    /** Groups messages that begin with their topic name. Keeps their order, and removes duplicates. */
    private static Map<String, List<String>> byVehicle(Stream<String> messages) {
        return messages.distinct().collect(Collectors.groupingBy(MqttSourceIT::vehicle));
    }

    private static String vehicle(String topic) {
        String[] levels = topic.split("/", -1);
        return "vehicle/" + levels[6] + "/" + levels[7];
    }

    private static void publish(MqttTestClient client, List<JsonNode> messages) {
        messages.stream()
                .map(each -> client.publishAsync(
                        each.path("topic").asText(), 1, each.path("payload").toString()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    @Test
    void shouldKeepPropertiesAndRetainAndSkipWhatTheEdgeRefuses() throws Exception {
        useOwnCluster();
        EmbeddedStack stack = cluster.startStack(List.of(), "mqtt.max-packet=20000");
        MqttTestClient subscriber = subscriber(stack, "a/#");
        MosquittoBroker mosquitto = cluster.add(new MosquittoBroker(directory));
        MqttTestClient device = cluster.add(MqttTestClient.connected(mosquitto.port, "device"));
        device.blocking().publish(retained("a/old", "old"));
        ChildProcess source = trusting(mosquitto, "a/#", stack.mqttPort());

        device.publish("a/1", AT_LEAST_ONCE, "invalid", "location", "nowhere");
        device.publish("a/1", AT_LEAST_ONCE, "x".repeat(30_000));
        device.publish("a/1", AT_LEAST_ONCE, "x".repeat(15_000), "large", "x".repeat(15_000));
        awaitMetric(source, "hereabouts_source_refused_total", 3);
        // With the mark of a will, these are 1,001 user properties, for which the edge would close the connection.
        device.publish(
                "a/will",
                AT_LEAST_ONCE,
                "fatal",
                Collections.nCopies(2_000, "p").toArray(String[]::new));
        device.blocking()
                .publish(retained("a/new", "new")
                        .extend()
                        .contentType("text/plain")
                        .responseTopic("reply")
                        .correlationData(new byte[] {7})
                        .messageExpiryInterval(3_600)
                        .userProperties(MqttPackets.userProperties("entity", "van/7", "color", "red"))
                        .build());

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(subscriber.payloads()).containsExactly("old", "new"));
        Mqtt5Publish copy = List.copyOf(subscriber.received()).get(1);
        assertThat(copy.getContentType().map(Object::toString)).contains("text/plain");
        assertThat(copy.getResponseTopic().map(Object::toString)).contains("reply");
        assertThat(copy.getCorrelationData()).contains(ByteBuffer.wrap(new byte[] {7}));
        assertThat(copy.getMessageExpiryInterval()).isPresent();
        assertThat(MqttPackets.propertyValue(copy, "entity")).isEqualTo("van/7");
        assertThat(MqttPackets.propertyValue(copy, "color")).isEqualTo("red");
        MqttTestClient late = subscriber(stack, "a/#");
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(late.payloads()).containsOnly("old", "new"));
        awaitMetric(source, "hereabouts_source_refused_total", 4);

        // A restart copies no retained message again, and a burst of QoS 0 is not dropped.
        source.terminate(TIMEOUT);
        cluster.add(source.restart()).awaitReady();
        List<String> burst = IntStream.range(0, 3_000).mapToObj(String::valueOf).toList();
        burst.forEach(payload -> device.publish("a/2", AT_MOST_ONCE, payload));
        await().atMost(TIMEOUT).until(() -> subscriber.payloads().contains("2999"));
        assertThat(subscriber.payloads().stream().skip(2)).isEqualTo(burst);
    }

    @Test
    void shouldLeaveABacklogThatExceedsItsHeapAtTheBroker() throws Exception {
        FaultProxy edge =
                cluster.add(FaultProxy.to("127.0.0.1", STACK.get().stack.mqttPort()));
        MosquittoBroker mosquitto = cluster.add(new MosquittoBroker(directory));
        MqttTestClient device = cluster.add(MqttTestClient.connected(mosquitto.port, "device"));
        ChildProcess source = trusting(mosquitto, topic("a"), edge.port());
        String megabyte = "x".repeat(1_000_000);

        edge.blackhole();
        for (int i = 0; i < 300; i++) {
            // The edge refuses this location, which spares Kafka the payloads.
            device.publish(topic("a"), AT_LEAST_ONCE, megabyte, "location", "nowhere");
        }
        edge.restore();

        awaitMetric(source, "hereabouts_source_refused_total", 300);
    }

    @Test
    void shouldGoOnWithoutRetainIfTheEdgesRetainedMemoryIsFull() throws Exception {
        useOwnCluster();
        EmbeddedStack stack = cluster.startStack(List.of(), "edge.retained-bytes=1000000");
        MqttTestClient subscriber = subscriber(stack, "a/#");
        subscriber.blocking().publish(retained("filler", "x".repeat(600_000)));
        MosquittoBroker mosquitto = cluster.add(new MosquittoBroker(directory));
        MqttTestClient device = cluster.add(MqttTestClient.connected(mosquitto.port, "device"));
        ChildProcess source = source("mqtt://127.0.0.1:" + mosquitto.port, "a/#", stack.mqttPort())
                .awaitReady();

        device.blocking().publish(retained("a/1", "y".repeat(600_000)));
        device.publish("a/2", AT_LEAST_ONCE, "later");

        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(subscriber.payloads()).map(String::length).containsExactlyInAnyOrder(600_000, 5));
        assertThat(cluster.count("hereabouts.edge.refused", "reason", "retained_full"))
                .isEqualTo(1);
        awaitReadiness(source, 200);
    }

    @Test
    void shouldRetryAfterATemporaryRefusalAndKeepRetain() throws Exception {
        useOwnCluster();
        cluster.startRouter();
        int edge = cluster.startEdge("edge").port();
        MosquittoBroker mosquitto = cluster.add(new MosquittoBroker(directory));
        MqttTestClient device = cluster.add(MqttTestClient.connected(mosquitto.port, "device"));
        ChildProcess source = trusting(mosquitto, "a/#", edge);
        String zone = "ENTITY (" + Cluster.CITY.centralZone() + ")";

        // Without a resolver, the edge cannot look up this geofence.
        device.blocking()
                .publish(retained("a/1", "waiting")
                        .extend()
                        .userProperties(MqttPackets.userProperties("geofence", zone))
                        .build());
        await().atMost(TIMEOUT).until(() -> source.output().contains("0x97 QUOTA_EXCEEDED"));
        awaitReadiness(source, 503);
        cluster.startResolver(cluster.newWorld(Cluster.CITY));

        awaitMetric(source, "hereabouts_source_published_total", 1);
        awaitMetric(source, "hereabouts_source_refused_total", 0);
        awaitReadiness(source, 200);
        await().atMost(TIMEOUT)
                .until(() ->
                        cluster.meters.get("hereabouts.edge.retained").gauge().value() == 1);
    }

    @Test
    void shouldNotLetADeviceSpeakForAnotherEntity() throws Exception {
        useOwnCluster();
        EmbeddedStack stack = cluster.startStack(List.of(), "mqtt.property-prefix=h-");
        MqttTestClient subscriber = subscriber(stack, "gps/#");
        MosquittoBroker mosquitto = cluster.add(new MosquittoBroker(directory));
        ChildProcess source = cluster.add(command("mqtt://127.0.0.1:" + mosquitto.port, "gps/#", stack.mqttPort())
                        .arguments("--property-prefix=h-")
                        .start())
                .awaitReady();

        String properties = "h-entity car/honest h-location 8.6,49.4 h-event-time 2024-03-01T12:00:00Z h-replayed true"
                + " h-will true entity own";
        MqttTestClient device = cluster.add(MqttTestClient.connected(mosquitto.port, "evil"));
        device.publish("gps/evil", AT_LEAST_ONCE, "forged", properties.split(" ", -1));

        await().atMost(TIMEOUT).until(() -> subscriber.payloads().contains("forged"));
        assertThat(List.copyOf(subscriber.received()).get(0).getUserProperties().asList())
                .map(property -> property.getName().toString())
                .contains("entity")
                .isSubsetOf("entity", "h-publication-id");
        awaitMetric(source, "hereabouts_source_untrusted_total", 1);
        assertThat(source.output()).contains("--trust-properties");

        subscriber.publish("hereabouts/location", AT_LEAST_ONCE, "POINT (8.6 49.4)");
        String around = "AROUND (500)";
        device.publish("gps/evil", AT_LEAST_ONCE, "far", "h-geofence", "CIRCLE (8.96 49.4, 500)");
        device.publish("gps/evil", AT_LEAST_ONCE, "far", "h-geofence", around, "h-location", "POINT (8.96 49.4)");
        device.publish("gps/evil", AT_LEAST_ONCE, "invalid", "h-geofence", "nowhere");
        device.publish("gps/evil", AT_LEAST_ONCE, "no center", "h-geofence", around);
        device.publish("gps/evil", AT_LEAST_ONCE, "no center", "h-geofence", around, "h-entity", "car/honest");
        device.publish("gps/evil", AT_LEAST_ONCE, "no center", "h-geofence", around, "h-location", "here");
        device.publish("gps/evil", AT_LEAST_ONCE, "near", "h-geofence", around, "h-location", "POINT (8.6 49.401)");

        await().atMost(TIMEOUT).until(() -> subscriber.payloads().contains("near"));
        assertThat(subscriber.payloads()).containsExactly("forged", "near");
        awaitMetric(source, "hereabouts_source_refused_total", 4);
    }

    @Test
    void shouldSkipPoisonMessagesAndCopyTheNextOneAlsoAfterARestart() throws Exception {
        EmbeddedStack stack = STACK.get().stack;
        MqttTestClient subscriber = subscriber(stack, topic("a/#"));
        MosquittoBroker mosquitto = cluster.add(new MosquittoBroker(directory));
        ChildProcess source = source("mqtt://127.0.0.1:" + mosquitto.port, topic("a/#"), stack.mqttPort())
                .awaitReady();
        List<byte[]> poison = List.of(
                rawPublish("\10\0\7reply/#", "x"),
                rawPublish("\10\0\0", "x"), // An empty Response Topic.
                rawPublish("\1\2", "x"), // The Payload Format Indicator 2.
                rawPublish(EMPTY_PROPERTY.repeat(1_001), "x"),
                rawPublish("", "x".repeat(200_000_000)));

        publishRaw(mosquitto, poison);
        publishRaw(mosquitto, List.of(rawPublish("", "first")));
        await().atMost(TIMEOUT).until(() -> subscriber.payloads().contains("first"));
        awaitMetric(source, "hereabouts_source_refused_total", poison.size());
        assertThat(source.output()).contains("Skipped a message on " + topic("a/1"), "reply/#");

        // Now the broker sends the messages directly behind its CONNACK.
        source.terminate(TIMEOUT);
        publishRaw(mosquitto, poison.subList(0, 4));
        publishRaw(mosquitto, List.of(rawPublish("", "second")));
        source = cluster.add(source.restart()).awaitReady();
        await().atMost(TIMEOUT).until(() -> subscriber.payloads().contains("second"));
        awaitMetric(source, "hereabouts_source_refused_total", 4);
        assertThat(subscriber.payloads()).containsExactly("first", "second");
    }

    @Test
    void shouldSurviveMessagesThatTakeMoreMemoryThanBytes() throws Exception {
        FaultProxy edge =
                cluster.add(FaultProxy.to("127.0.0.1", STACK.get().stack.mqttPort()));
        MosquittoBroker mosquitto = cluster.add(new MosquittoBroker(directory));
        ChildProcess source = source("mqtt://127.0.0.1:" + mosquitto.port, topic("a/#"), edge.port())
                .awaitReady();

        publishRaw(mosquitto, List.of(rawPublish(EMPTY_PROPERTY.repeat(4_000_000), "x")));
        awaitMetric(source, "hereabouts_source_refused_total", 1);

        // The client library keeps a skipped message until all earlier messages are acknowledged.
        edge.blackhole();
        publishRaw(mosquitto, List.of(rawPublish("", "unanswered")));
        publishRaw(mosquitto, Collections.nCopies(15, rawPublish("", "x".repeat(20_000_000))));
        edge.restore();
        awaitMetric(source, "hereabouts_source_refused_total", 16);
        awaitMetric(source, "hereabouts_source_published_total", 1);

        edge.blackhole();
        publishRaw(mosquitto, Collections.nCopies(3_000, rawPublish(EMPTY_PROPERTY.repeat(1_000), "x")));
        edge.restore();
        awaitMetric(source, "hereabouts_source_published_total", 3_001);
    }

    @Test
    void shouldSkipAHugeMessageWithMqtt311() throws Exception {
        EmbeddedStack stack = STACK.get().stack;
        MosquittoBroker mosquitto = cluster.add(new MosquittoBroker(directory));
        ChildProcess source = cluster.add(command("mqtt://127.0.0.1:" + mosquitto.port, topic("a/#"), stack.mqttPort())
                        .arguments("--mqtt311")
                        .start())
                .awaitReady();

        publishRaw(mosquitto, List.of(rawPublish("", "x".repeat(200_000_000)), rawPublish("", "next")));

        awaitMetric(source, "hereabouts_source_published_total", 1);
        awaitMetric(source, "hereabouts_source_refused_total", 1);
    }

    /** Encodes a PUBLISH of QoS 1 on the test's topic {@code a/1}. Each character of the arguments is one byte. */
    private byte[] rawPublish(String properties, String payload) {
        return ("\62" + withLength("\0" + withLength(topic("a/1")) + "\0\1" + withLength(properties) + payload))
                .getBytes(ISO_8859_1);
    }

    private static String withLength(String bytes) {
        StringBuilder length = new StringBuilder();
        int rest = bytes.length();
        for (; rest > 127; rest >>= 7) {
            length.append((char) ((rest & 127) | 128));
        }
        return length.append((char) rest) + bytes;
    }

    /** Sends packets that no client library would send, and checks that the broker accepts each of them. */
    private static void publishRaw(MosquittoBroker broker, List<byte[]> packets) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.port)) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            InputStream in = socket.getInputStream();
            socket.getOutputStream().write(("\20" + withLength("\0\4MQTT\5\2\0\0\0\0\1r")).getBytes(ISO_8859_1));
            assertThat(in.read()).as("CONNACK").isEqualTo(0x20);
            in.skipNBytes(in.read());
            for (byte[] packet : packets) {
                socket.getOutputStream().write(packet);
                assertThat(in.read()).as("PUBACK").isEqualTo(0x40);
                in.skipNBytes(in.read());
            }
        }
    }

    @Test
    void shouldCopyOnceWhenTopicFiltersOverlap() throws Exception {
        EmbeddedStack stack = STACK.get().stack;
        MqttTestClient subscriber = subscriber(stack, topic("#"));
        MosquittoBroker mosquitto = cluster.add(new MosquittoBroker(directory));
        MqttTestClient device = cluster.add(MqttTestClient.connected(mosquitto.port, "device"));
        device.blocking().publish(retained(topic("a/b"), "retained"));
        String url = "mqtt://127.0.0.1:" + mosquitto.port;
        ChildProcess source = cluster.add(command(url, topic("a/#"), stack.mqttPort())
                        .arguments("-t", topic("+/b"), "-t", topic("a/b"), "-t", topic("a/#"))
                        .start())
                .awaitReady();
        List<String> topics = List.of("a/b", "a/b", "a/c", "c/b");

        topics.forEach(levels -> device.publish(topic(levels), AT_LEAST_ONCE, levels));
        awaitMetric(source, "hereabouts_source_published_total", 5);
        source.terminate(TIMEOUT);
        topics.forEach(levels -> device.publish(topic(levels), AT_LEAST_ONCE, levels));
        cluster.add(command(url, topic("a/b"), stack.mqttPort())
                        .arguments("-t", topic("a/#"), "-t", topic("+/b"))
                        .start())
                .awaitReady();
        device.publish(topic("a/c"), AT_LEAST_ONCE, "last");

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(subscriber.payloads())
                        .containsExactlyInAnyOrder(
                                "retained", "a/b", "a/b", "a/c", "c/b", "a/b", "a/b", "a/c", "c/b", "last"));
    }

    @Test
    void shouldNotCountAWillAsASignOfLife() throws Exception {
        Path rules = Files.writeString(directory.resolve("rules.yaml"), """
                publish: [{topic: 'tele/{device}/#', entity: 'plug/{device}'}]
                silence: {plugs: {topic: 'tele/#', after: 1}}
                alarms: {offline: {topic: 'tele/+/LWT', test: state, raise: "text == 'Offline'"}}
                """);
        useOwnCluster();
        EmbeddedStack stack =
                cluster.startServedStack(List.of(), "rules.file=" + rules).stack();
        stack.startTracker(cluster.meters);
        MqttTestClient events = subscriber(stack, "$hereabouts/events/#");
        MosquittoBroker mosquitto = cluster.add(new MosquittoBroker(directory));
        cluster.add(command("mqtt://127.0.0.1:" + mosquitto.port, "tele/#", stack.mqttPort())
                        .arguments("--will-topic=tele/+/LWT")
                        .start())
                .awaitReady();

        try (Socket plug = new Socket(InetAddress.getLoopbackAddress(), mosquitto.port)) {
            String withWill = "\0\4MQTT\4\16\0\0\0\1p\0\12tele/7/LWT\0\7Offline";
            plug.getOutputStream().write(("\20" + withLength(withWill)).getBytes(ISO_8859_1));
            cluster.add(MqttTestClient.connected(mosquitto.port, "device"))
                    .publish("tele/7/STATE", AT_LEAST_ONCE, "on");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(events.payloads()).anyMatch(event -> event.contains("silent")));
        }

        await().atMost(TIMEOUT).until(() -> events.payloads().toString().contains("offline"));
        assertThat(events.payloads()).noneMatch(event -> event.contains("resumed"));
    }

    @Test
    void shouldNotLetABrokerForgeLinesOfTheLog() throws Exception {
        ServerSocket broker = cluster.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
        broker.setSoTimeout((int) TIMEOUT.toMillis());
        ChildProcess source = source(
                "mqtt://127.0.0.1:" + broker.getLocalPort(),
                "#",
                STACK.get().stack.mqttPort());

        // A CONNACK with the reason code 0x87, and a Reason String that has a line break and an escape.
        Socket connection = cluster.add(broker.accept());
        assertThat(connection.getInputStream().read()).isEqualTo(0x10);
        connection.getOutputStream().write(new byte[] {0x20, 10, 0, (byte) 0x87, 7, 0x1F, 0, 4, 'a', '\n', 0x1B, 'b'});

        assertThat(source.awaitExit(TIMEOUT)).isOne();
        assertThat(source.output()).contains("NOT_AUTHORIZED: a??b");
    }

    @Test
    void shouldFallBackToMqtt311AndSurviveOutagesOfTheBroker() throws Exception {
        EmbeddedStack stack = STACK.get().stack;
        MqttTestClient subscriber = subscriber(stack, topic("a/#"));
        MosquittoBroker mosquitto = cluster.add(new MosquittoBroker(directory));
        FaultProxy network = cluster.add(FaultProxy.to("127.0.0.1", withoutMqtt5(mosquitto.port)));
        MqttTestClient device = cluster.add(MqttTestClient.connected(mosquitto.port, "device"));
        device.blocking().publish(retained(topic("a/old"), "old"));
        ChildProcess source = source("mqtt://127.0.0.1:" + network.port(), topic("a/#"), stack.mqttPort())
                .awaitReady();
        assertThat(source.output()).contains("with MQTT 3.1.1");
        awaitMetric(source, "hereabouts_source_published_total", 1);

        network.cut();
        awaitReadiness(source, 503);
        device.publish(topic("a/1"), AT_LEAST_ONCE, "queued");
        network.restore();
        awaitReadiness(source, 200);
        mosquitto.restart();
        awaitMetric(source, "hereabouts_source_sessions_lost_total", 1);
        awaitReadiness(source, 200);
        cluster.add(MqttTestClient.connected(mosquitto.port, "device")).publish(topic("a/1"), AT_LEAST_ONCE, "last");

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(subscriber.payloads()).containsExactly("old", "queued", "last"));
    }

    /** Starts a proxy that changes the protocol version 5 to 6, which Mosquitto refuses as an old broker refuses 5. */
    private int withoutMqtt5(int port) throws IOException {
        ServerSocket server = cluster.add(new ServerSocket(0, 10, InetAddress.getLoopbackAddress()));
        var _ = Background.run(() -> {
            while (!server.isClosed()) {
                try (Socket client = server.accept();
                        Socket broker = new Socket(server.getInetAddress(), port)) {
                    byte[] upToVersion = client.getInputStream().readNBytes(9);
                    if (upToVersion.length == 9 && upToVersion[8] == 5) {
                        upToVersion[8] = 6;
                    }
                    broker.getOutputStream().write(upToVersion);
                    CompletableFuture.anyOf(pipe(client, broker), pipe(broker, client))
                            .exceptionally(e -> null)
                            .join();
                } catch (IOException e) {
                    // The broker is restarting, or the test has ended.
                }
            }
        });
        return server.getLocalPort();
    }

    private static CompletableFuture<Void> pipe(Socket from, Socket to) {
        return Background.run(() -> {
            try {
                from.getInputStream().transferTo(to.getOutputStream());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    @Test
    void shouldLogInOverTlsWithBothVersions() throws Exception {
        EmbeddedStack stack = STACK.get().stack;
        MqttTestClient subscriber = subscriber(stack, topic("#"));
        EdgeKeystore tls = EdgeKeystore.make(directory);
        Path passwords = directory.resolve("passwords");
        Command.run(List.of("mosquitto_passwd", "-c", "-b", passwords.toString(), "ann", "secret"))
                .requireSuccess();
        int port = Ports.free();
        MosquittoBroker mosquitto = cluster.add(new MosquittoBroker(
                directory,
                "listener " + port + " 127.0.0.1",
                "certfile " + tls.certificate(),
                "keyfile " + tls.key(),
                "cafile " + tls.certificate(),
                "require_certificate true",
                "password_file " + passwords));
        MqttTestClient device = cluster.add(MqttTestClient.connected(mosquitto.port, "device"));

        // The first option changes nothing, so that source uses MQTT 5.
        for (String option : List.of("--keepalive=30", "--mqtt311")) {
            Jvm source = command("mqtts://127.0.0.1:" + port, topic(option), stack.mqttPort())
                    .arguments(option, "--source-username=ann", "--source-cafile=" + tls.certificate())
                    .arguments("--source-cert=" + tls.certificate(), "--source-key=" + tls.key());
            ChildProcess refused = cluster.add(source.environment(Map.of("HEREABOUTS_SOURCE_PASSWORD", "wrong"))
                    .start());
            assertThat(refused.awaitExit(TIMEOUT)).isOne();
            assertThat(refused.output()).contains("the broker at 127.0.0.1:" + port, "NOT_AUTHORIZED");

            cluster.add(source.environment(Map.of("HEREABOUTS_SOURCE_PASSWORD", "secret"))
                            .start())
                    .awaitReady();
            device.publish(topic(option), AT_LEAST_ONCE, option);
            await().atMost(TIMEOUT).until(() -> subscriber.payloads().contains(option));
        }
    }

    @Test
    void shouldCopyAnotherSystemOverWebSocketButNotItsOwn() throws Exception {
        useOwnCluster();
        EmbeddedStack stack = cluster.startStack(List.of());
        MqttTestClient subscriber = subscriber(stack, "a/#");
        int port = Ports.free();
        EmbeddedStack other = cluster.add(new Cluster(Files.createDirectory(cluster.directory.resolve("other")), 1))
                .startStack(List.of(), "mqtt.listeners=tcp,websocket", "mqtt.websocket.port=" + port);
        source("ws://127.0.0.1:" + port, "a/#", stack.mqttPort()).awaitReady();

        cluster.add(MqttTestClient.connected(other.mqttPort(), "device")).publish("a/1", AT_LEAST_ONCE, "copied");
        await().atMost(TIMEOUT).until(() -> subscriber.payloads().contains("copied"));

        int secondEdge = cluster.startEdge("second").port();
        for (ChildProcess loop : List.of(
                source("mqtt://localhost:" + stack.mqttPort(), "b/#", stack.mqttPort()),
                source("mqtt://localhost:" + secondEdge, "c/#", stack.mqttPort()))) {
            assertThat(loop.awaitExit(TIMEOUT)).isOne();
            assertThat(loop.output()).contains("Refusing to copy a system into itself");
        }
    }

    private static Mqtt5Publish retained(String topic, String payload) {
        return Mqtt5Publish.builder()
                .topic(topic)
                .qos(AT_LEAST_ONCE)
                .retain(true)
                .payload(payload.getBytes(UTF_8))
                .build();
    }

    private MqttTestClient subscriber(EmbeddedStack stack, String filter) {
        MqttTestClient client =
                cluster.add(MqttTestClient.connected(stack.mqttPort(), "subscriber-" + UUID.randomUUID()));
        client.subscribe(filter, AT_LEAST_ONCE);
        return client;
    }

    private static Jvm command(String url, String filter, int edgePort) {
        return Launcher.command("source", url, "--topic=" + filter, "-p", edgePort)
                .heap(192);
    }

    private ChildProcess source(String url, String filter, int edgePort) {
        return cluster.add(command(url, filter, edgePort).start());
    }

    private ChildProcess trusting(MosquittoBroker broker, String filter, int edgePort) throws InterruptedException {
        return cluster.add(command("mqtt://127.0.0.1:" + broker.port, filter, edgePort)
                        .arguments("--trust-properties", "--will-topic=a/will")
                        .start())
                .awaitReady();
    }

    private static Http http(ChildProcess source) throws InterruptedException {
        return new Http(source.port("http"));
    }

    private static void awaitMetric(ChildProcess source, String name, double value) throws InterruptedException {
        Http http = http(source);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(http.metrics().get(name)).isEqualTo(value));
    }

    private static void awaitReadiness(ChildProcess source, int status) throws InterruptedException {
        Http http = http(source);
        await().atMost(TIMEOUT).until(() -> http.status("/health/ready") == status);
    }
}
