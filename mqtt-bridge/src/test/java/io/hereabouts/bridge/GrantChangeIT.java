package io.hereabouts.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a change of grants takes from a session what is now forbidden, and nothing else. */
class GrantChangeIT {

    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;
    private static final String OTHER_ZONE = EdgeStack.descriptor("zone/18");
    private static final String PARKING = OTHER_ZONE.replace("detector", "parking/lot");

    @AutoClose
    private SecuredStack secured;

    private String file;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        secured = new SecuredStack(directory);
        file = Files.readString(secured.file);
        secured.pipeline.define(EdgeStack.neighborhood(OTHER_ZONE), "road/8", "road/9");
        secured.pipeline.define(EdgeStack.neighborhood(PARKING), "lot/1");
    }

    /** Returns a client that receives all messages at this edge. */
    private MqttTestClient root(Edge edge) {
        MqttTestClient root =
                secured.client(edge, "root-" + edge.port(), "root").connect();
        root.subscribe("#", QOS_1);
        return root;
    }

    /** Publishes a message, and waits until the edge of {@code root} has queued it. */
    private static void publish(MqttTestClient root, String topic, String text, String... properties) {
        root.publish(topic, QOS_1, text, properties);
        await().until(() -> root.payloads().contains(text));
    }

    private long recordsOf(String client) {
        return secured.records(secured.topics.sessions()).stream()
                .filter(record -> new String(record.key(), UTF_8).contains(client))
                .count();
    }

    @Test
    void shouldApplyAWiderGrantWithoutADisconnectOrAWrite() {
        MqttTestClient alice =
                secured.client(secured.edge, "idle-alice", "alice").startSession(600);
        alice.subscribe("chat/#", QOS_1);
        MqttTestClient bob = secured.connected("bob", "bob");
        MqttTestClient narrowed = secured.connected("narrowed", "watcher");
        narrowed.subscribe("chat/+", QOS_1);
        long records = recordsOf("idle-alice");

        secured.apply(file.replace("[chat/#,", "[news, chat/#,")
                .replace("'chat/${username}'", "['chat/${username}', news]")
                .replace("chat/+", "chat/x"));

        assertThat(narrowed.awaitDisconnect().getReasonString().orElseThrow().toString())
                .contains("not authorized to subscribe to chat/+");
        bob.subscribe("news", QOS_1);
        alice.publish("news", QOS_1, "granted");
        await().until(() -> bob.payloads().contains("granted"));
        assertThat(recordsOf("idle-alice")).isPositive().isEqualTo(records);
    }

    @ParameterizedTest
    @ValueSource(strings = {"first", "second"})
    void shouldSendOnlyTheQueuedMessagesThatAreStillAllowedAfterARestartOrAHandOver(String nextEdge) {
        String zones = file.replace("  zone-17: ", "  zone-18: " + OTHER_ZONE + "\n  zone-17: ");
        secured.apply(zones.replace("[zone-17]", "[zone-17, zone-18]"));
        try (Edge first = secured.another("first");
                MqttTestClient root = root(first);
                MqttTestClient device = MqttTestClient.builder(first.port(), "device")
                        .credentials("watcher", "secret")
                        .manualAcknowledgement()
                        .build()
                        .startSession(600)) {
            device.subscribe("chat/+", QOS_1);
            device.subscribe("parking/#", QOS_1, "neighborhood", PARKING, "neighborhood-id", "lots");
            device.subscribe("traffic/#", QOS_1, "neighborhood", SecuredStack.ZONE, "neighborhood-id", "reused");
            publish(root, "parking/a", "unsubscribed", "entity", "lot/1");
            publish(root, "traffic/a", "in 17, under a reused name", "entity", "road/7");
            device.blocking().unsubscribeWith().topicFilter("parking/#").send();
            device.subscribe("traffic/#", QOS_1, "neighborhood", OTHER_ZONE, "neighborhood-id", "reused");
            device.subscribe("traffic/#", QOS_1, "neighborhood", SecuredStack.ZONE, "neighborhood-id", "old");
            device.disconnect();
            publish(root, "traffic/a", "in 17", "entity", "road/7");
            publish(root, "traffic/a", "in both", "entity", "road/8");
            publish(root, "chat/y", "forbidden topic");
        }
        MqttTestClient root = root(secured.edge);
        publish(root, "chat/y", "forbidden, found by the catch-up");
        publish(root, "chat/x", "found by the catch-up");
        secured.apply(zones.replace("[zone-17]", "[zone-18]").replace("chat/+", "chat/x"));

        try (Edge next = secured.another(nextEdge);
                MqttTestClient device = secured.client(next, "device", "watcher")) {
            assertThat(device.resumeSession(600)).isTrue();

            await().untilAsserted(() ->
                    assertThat(device.payloads()).containsExactly("unsubscribed", "in both", "found by the catch-up"));
            assertThat(device.received())
                    .flatMap(each -> MqttPackets.propertyValues(each, "neighborhood-id"))
                    .containsExactly("lots", "reused");
            assertThat(secured.count("hereabouts.edge.dropped", "reason", "not_authorized"))
                    .isEqualTo(4);
        }
    }

    @Test
    void shouldNotResendAForbiddenMessageAndPassASharedOneToAnotherMember() throws IOException {
        String connect = "CONNECT { 'MQTT' 05 C0 0000 { 11 00000258 } 'raw' 'watcher' 'secret' }";
        MqttTestClient root = root(secured.edge);
        MqttTestClient member = secured.connected("member", "alice");
        try (RawMqtt device = new RawMqtt(secured.edge.port())) {
            device.send(connect + " SUBSCRIBE { 0001 {} 'chat/x' 01 'chat/y' 02 '$share/g/chat/z' 01 }");
            assertThat(List.of(device.answer(), device.answer())).containsExactly("CONNACK 00", "SUBACK 01 02 01");
            for (String topic : List.of("chat/y", "chat/z", "chat/x")) {
                root.publish(topic, MqttQos.EXACTLY_ONCE, "sent");
                assertThat(device.answer()).isEqualTo("PUBLISH " + topic + " sent");
            }
            member.subscribe("$share/g/chat/z", QOS_1);

            secured.apply(file.replace("chat/+", "chat/x"));
            assertThat(device.answer()).isEqualTo("DISCONNECT 98");
        }
        try (RawMqtt device = new RawMqtt(secured.edge.port())) {
            device.send(connect);
            assertThat(List.of(device.answer(), device.answer(), device.answer()))
                    .containsExactlyInAnyOrder("CONNACK 00", "PUBREL 00", "PUBLISH chat/x sent");
            await().until(() -> member.payloads().contains("sent"));
            assertThat(secured.edge.subscriptions("raw")).hasSize(1);
        }
    }
}
