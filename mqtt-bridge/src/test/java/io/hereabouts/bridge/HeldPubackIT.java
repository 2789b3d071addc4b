package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.extension.sdk.api.services.Services;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What becomes of the packets that clients send while their PUBACKs wait for a Kafka that has gone. */
@Tag("slow")
class HeldPubackIT {

    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;

    @Test
    void shouldHonourADisconnectAndLeaveAPublishToBeSentAgain() {
        TestKafka kafka = TestKafka.start();
        try (EdgeStack stack = new EdgeStack(kafka)) {
            Edge edge = stack.edge("e", b -> EdgeStack.waitingForKafka(b, Duration.ofSeconds(5)));
            MqttTestClient leaves = withWill(edge, "leaves");
            MqttTestClient leavesAnEntity = withWill(edge, "leaves an entity", "entity", "x");
            MqttTestClient wantsItsWill = withWill(edge, "wants its will");
            MqttTestClient stays = withWill(edge, "stays");
            MqttTestClient ended = withWill(edge, "is ended");
            MqttTestClient listener = stack.client(edge, "listener");
            listener.subscribe("#", QOS_1);
            kafka.close();
            for (MqttTestClient client : List.of(leaves, leavesAnEntity, wantsItsWill, stays, ended)) {
                var unused = client.async().publish(MqttPackets.message("bridged", QOS_1, "waits for Kafka"));
            }

            var unused = List.of(
                    leaves.async().disconnectWith().sessionExpiryInterval(0).send(),
                    leavesAnEntity.async().disconnect(),
                    ended.async().disconnectWith().sessionExpiryInterval(60).send(),
                    wantsItsWill
                            .async()
                            .disconnectWith()
                            .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                            .send(),
                    stays.async().publish(MqttPackets.message("bridged", QOS_1, "would overtake")));
            await().until(() -> !ended.isConnected());
            Services.clientService().invalidateSession("is ended").join();

            assertThat(stays.awaitDisconnect().getReasonCode()).isEqualTo(Mqtt5DisconnectReasonCode.QUOTA_EXCEEDED);
            assertThat(hasSession(edge, "stays")).isTrue();
            assertThat(hasSession(edge, "wants its will")).isTrue();
            assertThat(hasSession(edge, "leaves")).isFalse();
            assertThat(hasSession(edge, "is ended")).isFalse();
            await().until(() -> listener.received().size() >= 2);
            assertThat(drain(listener)).containsExactlyInAnyOrder("stays", "wants its will");
            assertThat(stack.count("hereabouts.edge.wills", "outcome", "disconnected"))
                    .isEqualTo(1);
        }
    }

    private static MqttTestClient withWill(Edge edge, String id, String... properties) {
        MqttTestClient client = MqttTestClient.create(edge.port(), id);
        client.blocking()
                .connectWith()
                .sessionExpiryInterval(60)
                .willPublish(MqttPackets.message("gone", QOS_1, id, properties))
                .send();
        return client;
    }

    /** Its CONNACK comes after HiveMQ is done with all that the client sent before. */
    private static boolean hasSession(Edge edge, String id) {
        try (MqttTestClient back = MqttTestClient.create(edge.port(), id)) {
            return back.resumeSession(0);
        }
    }

    /** Takes the payloads of all that has been published to the listener so far. */
    private static List<String> drain(MqttTestClient listener) {
        listener.publish("plain", QOS_1, "over");
        List<String> all = await().until(listener::payloads, payloads -> payloads.contains("over"));
        listener.received().clear();
        return all.stream().filter(payload -> !payload.equals("over")).toList();
    }
}
