package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.extension.sdk.api.services.Services;
import io.hereabouts.bridge.EdgeStack.Client;
import io.hereabouts.bridge.publish.CarriedTopics;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What becomes of the packets that clients send while their PUBACKs wait for a Kafka that has gone. */
class HeldPubackIT {

    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;

    @Test
    void shouldHonourADisconnectAndLeaveAPublishToBeSentAgain() {
        TestKafka kafka = TestKafka.start();
        try (EdgeStack stack = new EdgeStack(kafka)) {
            Edge edge = stack.edge("e", b -> b.carry(CarriedTopics.of(List.of("carried")))
                    .limits(EdgeStack.waitingForKafka(Duration.ofSeconds(5))));
            Client leaves = withWill(edge, "leaves");
            Client leavesAnEntity = withWill(edge, "leaves an entity", "entity", "x");
            Client wantsItsWill = withWill(edge, "wants its will");
            Client stays = withWill(edge, "stays");
            Client ended = withWill(edge, "is ended");
            Client listener = stack.client(edge, "listener");
            listener.subscribe("#", QOS_1);
            kafka.close();
            for (Client client : List.of(leaves, leavesAnEntity, wantsItsWill, stays, ended)) {
                var unused = client.async.publish(Client.message("carried", QOS_1, "waits for Kafka"));
            }
            await().until(() -> listener.received.size() == 5);
            hearOut(listener);

            var unused = List.of(
                    leaves.async.disconnectWith().sessionExpiryInterval(0).send(),
                    leavesAnEntity.async.disconnect(),
                    ended.async.disconnectWith().sessionExpiryInterval(60).send(),
                    wantsItsWill
                            .async
                            .disconnectWith()
                            .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                            .send(),
                    stays.async.publish(Client.message("plain", QOS_1, "would overtake")));
            assertThat(hearOut(listener)).isEmpty();
            Services.clientService().invalidateSession("is ended").join();

            assertThat(stays.disconnect().getReasonCode()).isEqualTo(Mqtt5DisconnectReasonCode.QUOTA_EXCEEDED);
            assertThat(hasSession(edge, "stays")).isTrue();
            assertThat(hasSession(edge, "wants its will")).isTrue();
            assertThat(hasSession(edge, "leaves")).isFalse();
            assertThat(hasSession(edge, "is ended")).isFalse();
            await().until(() -> listener.received.size() >= 2);
            assertThat(hearOut(listener)).containsExactlyInAnyOrder("stays", "wants its will");
            assertThat(stack.count("hereabouts.edge.wills", "outcome", "disconnected"))
                    .isEqualTo(1);
        }
    }

    private static Client withWill(Edge edge, String id, String... properties) {
        Client client = new Client(edge, id);
        client.mqtt
                .connectWith()
                .sessionExpiryInterval(60)
                .willPublish(Client.message("gone", QOS_1, id, properties))
                .send();
        return client;
    }

    /** Its CONNACK comes after HiveMQ is done with all that the client sent before. */
    private static boolean hasSession(Edge edge, String id) {
        try (Client back = new Client(edge, id)) {
            return back.mqtt.connectWith().cleanStart(false).send().isSessionPresent();
        }
    }

    /** Takes the payloads of all that has been published to the listener so far. */
    private static List<String> hearOut(Client listener) {
        listener.publish("plain", QOS_1, "over");
        List<String> heard = await().until(listener::payloads, payloads -> payloads.contains("over"));
        listener.received.clear();
        return heard.stream().filter(payload -> !payload.equals("over")).toList();
    }
}
