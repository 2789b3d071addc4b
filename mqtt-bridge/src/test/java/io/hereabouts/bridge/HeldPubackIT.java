package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.testkit.kafka.KafkaProxy;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/**
 * Tests how an edge handles further packets from a client while the client's PUBACKs are delayed because Kafka does not
 * answer.
 */
class HeldPubackIT {

    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;

    @Test
    void shouldHonourADisconnectAndLeaveAPublishToBeSentAgain() throws IOException {
        TestKafka kafka = TestKafka.shared();
        var answering = new AtomicBoolean(true);
        KafkaProxy.Interceptor unlessSilent = (request, connection) -> {
            if (answering.get()) {
                connection.forward(request);
            }
        };
        try (KafkaProxy proxy = KafkaProxy.before(kafka, unlessSilent);
                EdgeStack stack = new EdgeStack(kafka, KafkaConnection.to(proxy.bootstrapServers()))) {
            Edge edge = stack.edge("e", b -> EdgeStack.waitingForKafka(b, Duration.ofSeconds(5)));
            MqttTestClient leaves = withWill(edge, "leaves");
            MqttTestClient leavesAnEntity = withWill(edge, "leaves an entity", "entity", "x");
            MqttTestClient wantsItsWill = withWill(edge, "wants its will");
            MqttTestClient stays = withWill(edge, "stays");
            answering.set(false);
            for (MqttTestClient client : List.of(leaves, leavesAnEntity, wantsItsWill, stays)) {
                var _ = client.async().publish(MqttPackets.message("t", QOS_1, "waits for Kafka"));
            }

            var _ = List.of(
                    leaves.async().disconnectWith().sessionExpiryInterval(0).send(),
                    leavesAnEntity.async().disconnect(),
                    wantsItsWill
                            .async()
                            .disconnectWith()
                            .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                            .send(),
                    stays.async().publish(MqttPackets.message("t", QOS_1, "would overtake")));

            assertThat(stays.awaitDisconnect().getReasonCode()).isEqualTo(Mqtt5DisconnectReasonCode.QUOTA_EXCEEDED);
            await().untilAsserted(() -> {
                assertThat(stack.count("hereabouts.edge.wills", "outcome", "disconnected"))
                        .as("wills that a normal DISCONNECT has discarded")
                        .isEqualTo(2);
                assertThat(stack.meters.get("hereabouts.edge.sessions").gauge().value())
                        .as("sessions that outlive their connections")
                        .isEqualTo(3);
            });

            // Otherwise the edge would wait for Kafka when it stops.
            answering.set(true);
            proxy.disconnect();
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
}
