package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static com.hivemq.client.mqtt.datatypes.MqttQos.EXACTLY_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.MqttClient;
import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.MqttVersion;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.exceptions.MqttSessionExpiredException;
import com.hivemq.client.mqtt.lifecycle.MqttClientDisconnectedListener;
import com.hivemq.client.mqtt.mqtt3.Mqtt3BlockingClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5DisconnectException;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5Disconnect;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PayloadFormatIndicator;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.bridge.Edge;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that two edges with default settings behave like one ordinary MQTT broker. */
class OneBrokerIT {

    private TwoEdges edges;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        edges = new TwoEdges(directory);
    }

    @AfterEach
    void stop() {
        edges.close();
    }

    @ParameterizedTest
    @EnumSource
    void shouldDeliverRetainedAndLiveMessagesAndWills(MqttVersion version) {
        Client publisher = new Client(version, edges.east, "publisher");
        publisher.publish("news/a", "retained", true);
        Client subscriber = new Client(version, edges.west, "subscriber");
        subscriber.subscribe("news/#");
        subscriber.subscribe("will/publisher");

        publisher.publish("news/a", "live", false);
        // Another connection with the same client id ends the first one without a DISCONNECT.
        edges.add(MqttTestClient.connected(edges.west.port(), version + "publisher"));

        await().untilAsserted(() -> assertThat(subscriber.received).containsExactly("retained", "live", "gone"));
    }

    @ParameterizedTest
    @EnumSource
    void shouldDeliverEachMessageToOneMemberOfAGroup(MqttVersion version) {
        List<Client> members = List.of(new Client(version, edges.east, "a"), new Client(version, edges.west, "b"));
        members.forEach(member -> member.subscribeTo("$share/g/" + version + "/jobs"));
        List<String> jobs = IntStream.range(0, 30).mapToObj(String::valueOf).toList();

        jobs.forEach(job -> members.get(0).publish("jobs", job, false));

        await().untilAsserted(() ->
                assertThat(members).flatMap(member -> member.received).containsExactlyInAnyOrderElementsOf(jobs));
        assertThat(members).noneMatch(member -> member.received.isEmpty());
    }

    @ParameterizedTest
    @EnumSource
    void shouldMoveASessionWithItsQueue(MqttVersion version) {
        Client before = new Client(version, edges.east, "mover");
        before.subscribe("inbox");
        before.disconnect();
        Client sender = new Client(version, edges.east, "sender");
        sender.publish("inbox", "queued", false);

        Client after = new Client(version, edges.west, "mover");
        sender.publish("inbox", "live", false);

        await().untilAsserted(() -> assertThat(after.received).containsExactly("queued", "live"));
        after.disconnect();
        sender.publish("inbox", "stays queued", false);
    }

    @Test
    void shouldServeAClientIdOnlyOnTheEdgeThatItConnectedToLast() {
        MqttTestClient publisher = edges.add(MqttTestClient.connected(edges.west.port(), "to roamer"));
        MqttTestClient previous =
                edges.add(MqttTestClient.create(edges.east.port(), "roamer").startSession(600));
        previous.subscribe("roam", AT_LEAST_ONCE, "neighborhood", Cluster.neighborhood());

        for (String name : List.of("west", "east")) {
            Edge edge = name.equals("west") ? edges.west : edges.east;
            MqttTestClient next = edges.add(MqttTestClient.create(edge.port(), "roamer"));
            assertThat(next.resumeSession(600)).isTrue();

            Mqtt5Disconnect disconnect = previous.awaitDisconnect();
            assertThat(disconnect.getReasonCode()).isEqualTo(Mqtt5DisconnectReasonCode.SESSION_TAKEN_OVER);
            assertThat(disconnect.getReasonString().orElseThrow())
                    .hasToString("the client has connected to edge " + name);
            publisher.publish("roam", AT_LEAST_ONCE, name, "entity", Cluster.neighbor());
            await().until(() -> next.payloads().contains(name));
            assertThat(previous.payloads()).doesNotContain(name);
            await().untilAsserted(() -> assertThat(keys(edges.topics.interests(), "|roam|"))
                    .singleElement(STRING)
                    .endsWith("|" + name));
            previous = next;
        }

        previous.endSession();
        await().until(() -> keys(edges.topics.sessions(), "/roamer").isEmpty());
        assertThat(edges.count("hereabouts.edge.refused", "packet", "connection", "reason", "taken_over"))
                .isGreaterThanOrEqualTo(2);
    }

    @Test
    void shouldEndTheOfflineSessionOnAnotherEdgeAtACleanStart() {
        try (MqttTestClient offline =
                MqttTestClient.create(edges.east.port(), "offline").startSession(600)) {
            offline.subscribe("sleep", AT_LEAST_ONCE, "neighborhood", Cluster.neighborhood());
        }
        assertThat(keys(edges.topics.interests(), "|sleep|")).hasSize(1);

        try (MqttTestClient online = MqttTestClient.connected(edges.west.port(), "offline")) {
            await().until(() -> keys(edges.topics.interests(), "|sleep|").isEmpty());
            assertThat(online.isConnected()).isTrue();
        }

        await().until(() -> keys(edges.topics.sessions(), "offline").isEmpty());
    }

    /** Two clients with the same id both reconnect at once, and so take the session from each other again and again. */
    @Test
    void shouldServeOtherClientsWhileTwoCompeteForOneId() {
        MqttTestClient other = edges.add(MqttTestClient.connected(edges.east.port(), "peaceful"));
        other.subscribe("peace", AT_LEAST_ONCE);
        AtomicInteger takeovers = new AtomicInteger();
        MqttClientDisconnectedListener fightBack = context -> {
            if (context.getCause() instanceof Mqtt5DisconnectException e
                    && e.getMqttMessage().getReasonCode() == Mqtt5DisconnectReasonCode.SESSION_TAKEN_OVER) {
                takeovers.incrementAndGet();
            }
            context.getReconnector().reconnect(takeovers.get() < 10);
        };

        for (Edge edge : List.of(edges.east, edges.west)) {
            edges.add(MqttTestClient.builder(edge.port(), "fighter")
                            .configure(options -> options.addDisconnectedListener(fightBack))
                            .build())
                    .connect();
        }

        await().until(() -> takeovers.get() >= 10);
        other.publish("peace", AT_LEAST_ONCE, "undisturbed");
        await().untilAsserted(() -> assertThat(other.payloads()).containsExactly("undisturbed"));
    }

    private List<String> keys(String kafkaTopic, String part) {
        return CompactedView.of(edges.kafka, kafkaTopic).keySet().stream()
                .filter(key -> key.contains(part))
                .toList();
    }

    @ParameterizedTest
    @EnumSource
    void shouldDeliverAMessageOfNearlyTheMaximumPacketSize(MqttVersion version) {
        Client client = new Client(version, edges.east, "large");
        client.subscribe("large");
        int bytes = EdgeConfig.MAX_PACKET - 100;

        client.publish("large", "x".repeat(bytes), true);

        await().untilAsserted(
                        () -> assertThat(client.received).map(String::length).containsExactly(bytes));
    }

    @Test
    void shouldDisconnectAnMqtt3ClientInPlaceOfAcknowledgingWhatIsTooLarge() {
        Mqtt3BlockingClient client = MqttClient.builder()
                .serverHost("127.0.0.1")
                .serverPort(edges.east.port())
                .useMqttVersion3()
                .buildBlocking();
        client.connect();

        assertThatThrownBy(() -> client.publishWith()
                        .topic("t")
                        .qos(AT_LEAST_ONCE)
                        .payload(new byte[EdgeConfig.MAX_PACKET])
                        .send())
                .isInstanceOf(MqttSessionExpiredException.class);
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepTheOrderOfEachPublisherAcrossTopics(MqttQos qos) {
        List<String> types = List.of("NBIRTH", "DBIRTH", "NDATA", "DDATA");
        MqttTestClient host = edges.add(MqttTestClient.connected(edges.west.port(), "host " + qos));
        host.subscribe("spBv1.0/" + qos + "/#", qos);

        for (int i = 0; i < 30; i++) {
            MqttTestClient node = edges.add(MqttTestClient.connected(edges.east.port(), qos + " node " + i));
            for (String type : types) {
                var unused = node.publishAsync("spBv1.0/" + qos + "/" + type + "/" + i, qos.getCode(), type);
            }
        }

        await().until(() -> host.received().size() >= 30 * types.size());
        Map<String, List<String>> byNode = host.received().stream()
                .collect(Collectors.groupingBy(
                        message -> message.getTopic().getLevels().get(3),
                        Collectors.mapping(MqttPackets::payload, Collectors.toList())));
        assertThat(byNode.values()).hasSize(30).containsOnly(types);
    }

    @Test
    void shouldRetainAllPropertiesOfAMessageAndAddNone() {
        Mqtt5Publish sent = MqttPackets.message("properties", EXACTLY_ONCE, "kept", "k", "2", "k", "1")
                .extend()
                .retain(true)
                .contentType("text/plain")
                .responseTopic("answers")
                .correlationData(new byte[] {1, 2})
                .payloadFormatIndicator(Mqtt5PayloadFormatIndicator.UTF_8)
                .build();
        edges.add(MqttTestClient.connected(edges.east.port(), "early"))
                .blocking()
                .publish(sent);

        MqttTestClient late = edges.add(MqttTestClient.connected(edges.west.port(), "late"));
        late.subscribe("properties", EXACTLY_ONCE);

        await().untilAsserted(() -> assertThat(late.received()).containsExactly(sent));
    }

    @Test
    void shouldServeAMosquittoBridgeWithDefaultSettingsWithoutALoop(@TempDir Path directory) throws Exception {
        int port = Ports.free();
        Path config = Files.writeString(
                directory.resolve("mosquitto.conf"),
                """
                listener %d 127.0.0.1
                allow_anonymous true
                connection hereabouts
                address 127.0.0.1:%d
                topic site/# both 1
                """
                        .formatted(port, edges.east.port()));
        MqttTestClient here = edges.add(MqttTestClient.connected(edges.west.port(), "here"));
        here.subscribe("site/#", AT_LEAST_ONCE);
        here.blocking()
                .publish(MqttPackets.message("site/a", AT_LEAST_ONCE, "retained")
                        .extend()
                        .retain(true)
                        .build());
        // Debian installs the broker outside an ordinary user's PATH.
        Process mosquitto = new ProcessBuilder(
                        "sh", "-c", "PATH=$PATH:/usr/sbin exec mosquitto -c \"$0\"", config.toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        edges.<AutoCloseable>add(mosquitto::destroyForcibly);
        MqttTestClient there = edges.add(await().ignoreExceptions()
                .until(() -> MqttTestClient.connected(port, "there"), MqttTestClient::isConnected));
        there.subscribe("site/#", AT_LEAST_ONCE);
        await().untilAsserted(() -> assertThat(there.payloads()).containsExactly("retained"));

        there.publish("site/b", AT_LEAST_ONCE, "up");
        await().until(() -> here.payloads().contains("up"));
        here.publish("site/b", AT_LEAST_ONCE, "down");

        await().untilAsserted(() ->
                assertThat(List.of(here.payloads(), there.payloads())).containsOnly(List.of("retained", "up", "down")));
        assertThat(edges.count("hereabouts.edge.dropped", "reason", "refused")).isZero();
    }

    /** A client of either MQTT version, with a persistent session and a will. Each version has its own topics. */
    private static final class Client {

        final List<String> received = new CopyOnWriteArrayList<>();

        private final String prefix;
        private final MqttClient client;

        Client(MqttVersion version, Edge edge, String id) {
            prefix = version + "/";
            var builder = MqttClient.builder()
                    .identifier(version + id)
                    .serverHost("127.0.0.1")
                    .serverPort(edge.port());
            String willTopic = prefix + "will/" + id;
            if (version == MqttVersion.MQTT_3_1_1) {
                Mqtt3BlockingClient mqtt3 = builder.useMqttVersion3().buildBlocking();
                mqtt3.toAsync()
                        .publishes(
                                MqttGlobalPublishFilter.ALL,
                                message -> received.add(new String(message.getPayloadAsBytes(), UTF_8)));
                mqtt3.connectWith()
                        .cleanSession(false)
                        .willPublish()
                        .topic(willTopic)
                        .qos(AT_LEAST_ONCE)
                        .payload("gone".getBytes(UTF_8))
                        .applyWillPublish()
                        .send();
                client = mqtt3;
            } else {
                Mqtt5BlockingClient mqtt5 = builder.useMqttVersion5().buildBlocking();
                mqtt5.toAsync()
                        .publishes(MqttGlobalPublishFilter.ALL, message -> received.add(MqttPackets.payload(message)));
                mqtt5.connectWith()
                        .cleanStart(false)
                        .sessionExpiryInterval(600)
                        .willPublish(MqttPackets.message(willTopic, AT_LEAST_ONCE, "gone"))
                        .send();
                client = mqtt5;
            }
        }

        void subscribe(String filter) {
            subscribeTo(prefix + filter);
        }

        void subscribeTo(String wholeFilter) {
            if (client instanceof Mqtt3BlockingClient mqtt3) {
                mqtt3.subscribeWith().topicFilter(wholeFilter).send();
            } else {
                ((Mqtt5BlockingClient) client)
                        .subscribeWith()
                        .topicFilter(wholeFilter)
                        .send();
            }
        }

        void publish(String topic, String payload, boolean retain) {
            if (client instanceof Mqtt3BlockingClient mqtt3) {
                mqtt3.publishWith()
                        .topic(prefix + topic)
                        .qos(AT_LEAST_ONCE)
                        .payload(payload.getBytes(UTF_8))
                        .retain(retain)
                        .send();
            } else {
                ((Mqtt5BlockingClient) client)
                        .publish(MqttPackets.message(prefix + topic, AT_LEAST_ONCE, payload)
                                .extend()
                                .retain(retain)
                                .build());
            }
        }

        void disconnect() {
            if (client instanceof Mqtt3BlockingClient mqtt3) {
                mqtt3.disconnect();
            } else {
                ((Mqtt5BlockingClient) client).disconnect();
            }
        }
    }
}
