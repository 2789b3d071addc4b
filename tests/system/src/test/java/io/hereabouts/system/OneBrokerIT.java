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
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that two edges with default settings behave like one ordinary MQTT broker. */
class OneBrokerIT {

    @RegisterExtension
    static final SharedStack<TwoEdges> STACK = SharedStack.of(TwoEdges::new);

    private TwoEdges edges;
    private String topic;

    @BeforeEach
    void getStack() {
        edges = STACK.get();
        topic = edges.name("topic");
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
        edges.client(edges.west.port(), "publisher");

        await().untilAsserted(() -> assertThat(subscriber.received).containsExactly("retained", "live", "gone"));
    }

    @ParameterizedTest
    @EnumSource
    void shouldDeliverEachMessageToOneMemberOfAGroup(MqttVersion version) {
        List<Client> members = List.of(new Client(version, edges.east, "a"), new Client(version, edges.west, "b"));
        members.forEach(member -> member.subscribeTo("$share/g/" + edges.name("jobs")));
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
        String id = edges.name("roamer");
        MqttTestClient publisher = edges.client(edges.west.port(), "to roamer");
        MqttTestClient previous =
                edges.add(MqttTestClient.create(edges.east.port(), id).startSession(600));
        previous.subscribe(topic, AT_LEAST_ONCE, "neighborhood", Cluster.neighborhood());

        for (String name : List.of("west", "east")) {
            Edge edge = name.equals("west") ? edges.west : edges.east;
            MqttTestClient next = edges.add(MqttTestClient.create(edge.port(), id));
            assertThat(next.resumeSession(600)).isTrue();

            Mqtt5Disconnect disconnect = previous.awaitDisconnect();
            assertThat(disconnect.getReasonCode()).isEqualTo(Mqtt5DisconnectReasonCode.SESSION_TAKEN_OVER);
            assertThat(disconnect.getReasonString().orElseThrow())
                    .hasToString("the client has connected to edge " + name);
            publisher.publish(topic, AT_LEAST_ONCE, name, "entity", Cluster.neighbor());
            await().until(() -> next.payloads().contains(name));
            assertThat(previous.payloads()).doesNotContain(name);
            await().untilAsserted(() -> assertThat(keys(edges.topics.interests(), "|" + topic + "|"))
                    .singleElement(STRING)
                    .endsWith("|" + name));
            previous = next;
        }

        previous.endSession();
        await().until(() -> keys(edges.topics.sessions(), "/" + id).isEmpty());
        assertThat(edges.count("hereabouts.edge.refused", "packet", "connection", "reason", "taken_over"))
                .isGreaterThanOrEqualTo(2);
    }

    @Test
    void shouldEndTheOfflineSessionOnAnotherEdgeAtACleanStart() {
        String id = edges.name("offline");
        try (MqttTestClient offline =
                MqttTestClient.create(edges.east.port(), id).startSession(600)) {
            offline.subscribe(topic, AT_LEAST_ONCE, "neighborhood", Cluster.neighborhood());
        }
        assertThat(keys(edges.topics.interests(), "|" + topic + "|")).hasSize(1);

        try (MqttTestClient online = MqttTestClient.connected(edges.west.port(), id)) {
            await().until(() ->
                    keys(edges.topics.interests(), "|" + topic + "|").isEmpty());
            assertThat(online.isConnected()).isTrue();
        }

        await().until(() -> keys(edges.topics.sessions(), id).isEmpty());
    }

    /** Two clients with the same id both reconnect at once, and so take the session from each other again and again. */
    @Test
    @OwnStack("a competing client may still be reconnecting when the test ends")
    @Tag("slow")
    void shouldServeOtherClientsWhileTwoCompeteForOneId() {
        MqttTestClient other = edges.client(edges.east.port(), "peaceful");
        other.subscribe(topic, AT_LEAST_ONCE);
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
        other.publish(topic, AT_LEAST_ONCE, "undisturbed");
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
                        .topic(topic)
                        .qos(AT_LEAST_ONCE)
                        .payload(new byte[EdgeConfig.MAX_PACKET])
                        .send())
                .isInstanceOf(MqttSessionExpiredException.class);
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepTheOrderOfEachPublisherAcrossTopics(MqttQos qos) {
        List<String> types = List.of("NBIRTH", "DBIRTH", "NDATA", "DDATA");
        MqttTestClient host = edges.client(edges.west.port(), "host");
        host.subscribe("spBv1.0/" + topic + "/#", qos);

        for (int i = 0; i < 30; i++) {
            MqttTestClient node = edges.client(edges.east.port(), "node " + i);
            for (String type : types) {
                var _ = node.publishAsync("spBv1.0/" + topic + "/" + type + "/" + i, qos.getCode(), type);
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
        Mqtt5Publish sent = MqttPackets.message(topic, EXACTLY_ONCE, "kept", "k", "2", "k", "1")
                .extend()
                .retain(true)
                .contentType("text/plain")
                .responseTopic("answers")
                .correlationData(new byte[] {1, 2})
                .payloadFormatIndicator(Mqtt5PayloadFormatIndicator.UTF_8)
                .build();
        edges.client(edges.east.port(), "early").blocking().publish(sent);

        MqttTestClient late = edges.client(edges.west.port(), "late");
        late.subscribe(topic, EXACTLY_ONCE);

        await().untilAsserted(() -> assertThat(late.received()).containsExactly(sent));
    }

    @Test
    @OwnStack("the bridge leaves a session and a retained will behind")
    void shouldServeAMosquittoBridgeWithDefaultSettingsWithoutALoop(@TempDir Path directory) throws Exception {
        int port = Ports.free();
        Path config = Files.writeString(directory.resolve("mosquitto.conf"), """
                listener %d 127.0.0.1
                allow_anonymous true
                connection hereabouts
                address 127.0.0.1:%d
                topic site/# both 1
                """.formatted(port, edges.east.port()));
        MqttTestClient here = edges.client(edges.west.port(), "here");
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

    /** A client of either MQTT version, with a persistent session and a will. It prefixes its id and topics. */
    private final class Client {

        final List<String> received = new CopyOnWriteArrayList<>();

        private final MqttClient client;

        Client(MqttVersion version, Edge edge, String id) {
            edges.endSessionAfterTest(edges.east.port(), edges.name(id));
            var builder = MqttClient.builder()
                    .identifier(edges.name(id))
                    .serverHost("127.0.0.1")
                    .serverPort(edge.port());
            String willTopic = edges.name("will/" + id);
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
            subscribeTo(edges.name(filter));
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

        void publish(String name, String payload, boolean retain) {
            if (client instanceof Mqtt3BlockingClient mqtt3) {
                mqtt3.publishWith()
                        .topic(edges.name(name))
                        .qos(AT_LEAST_ONCE)
                        .payload(payload.getBytes(UTF_8))
                        .retain(retain)
                        .send();
            } else {
                ((Mqtt5BlockingClient) client)
                        .publish(MqttPackets.message(edges.name(name), AT_LEAST_ONCE, payload)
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
