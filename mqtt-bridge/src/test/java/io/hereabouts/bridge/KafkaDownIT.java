package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException;
import com.hivemq.client.mqtt.mqtt5.message.connect.connack.Mqtt5ConnAck;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5Disconnect;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishResult;
import com.hivemq.client.mqtt.mqtt5.message.publish.puback.Mqtt5PubAck;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.FaultProxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("chaos")
class KafkaDownIT {

    @Test
    void shouldNeverAcknowledgeWhatKafkaDoesNotHave() {
        TestKafka kafka = TestKafka.start();
        try (EdgeStack stack = new EdgeStack(kafka)) {
            Edge edge = stack.edge("e", b -> EdgeStack.waitingForKafka(b, Duration.ofSeconds(3)));
            MqttTestClient client = stack.client(edge, "c");
            List<MqttTestClient> plain = List.of(stack.client(edge, "qos 1"), stack.client(edge, "qos 2"));
            client.publish("t", MqttQos.AT_LEAST_ONCE, "in time", "entity", "x");
            MqttTestClient next = stack.client(edge, "next");
            MqttTestClient leaving = stack.client(edge, "leaving");
            kafka.close();
            var unsuback = leaving.async().unsubscribeWith().topicFilter("t").send();
            List<CompletableFuture<Mqtt5PublishResult>> withoutEntity = List.of(
                    plain.get(0).async().publish(MqttPackets.message("plain", MqttQos.AT_LEAST_ONCE, "x")),
                    plain.get(1).async().publish(MqttPackets.message("plain", MqttQos.EXACTLY_ONCE, "x")));

            CompletableFuture<Mqtt5ConnAck> connack = MqttTestClient.create(edge.port(), "unkept")
                    .async()
                    .connectWith()
                    .willPublish(will())
                    .send();

            Throwable failure = catchThrowableOfType(
                    Throwable.class, () -> client.publish("t", MqttQos.AT_LEAST_ONCE, "too late", "entity", "x"));

            assertThat(failure).as("no success").isNotNull();
            Mqtt5Disconnect disconnect = client.awaitDisconnect();
            assertThat(disconnect.getReasonCode().getCode()).isEqualTo(0x97);
            assertThat(disconnect.getReasonString().orElseThrow().toString()).contains("Kafka");
            assertThat(withoutEntity)
                    .allSatisfy(published -> assertThat(published).failsWithin(Duration.ofSeconds(10)));
            assertThat(plain)
                    .allSatisfy(publisher -> assertThat(
                                    publisher.awaitDisconnect().getReasonCode().getCode())
                            .isEqualTo(0x97));

            Throwable unconnected =
                    catchThrowableOfType(ExecutionException.class, connack::get).getCause();
            assertThat(unconnected).isInstanceOf(Mqtt5ConnAckException.class);
            Mqtt5ConnAck refusal = ((Mqtt5ConnAckException) Objects.requireNonNull(unconnected)).getMqttMessage();
            assertThat(refusal.getReasonCode().getCode())
                    .as("Kafka does not answer in time")
                    .isEqualTo(0x88);
            assertThat(refusal.getReasonString().orElseThrow().toString()).contains("Kafka");

            Mqtt5PubAck puback = catchThrowableOfType(
                            Mqtt5PubAckException.class,
                            () -> next.publish("t", MqttQos.AT_LEAST_ONCE, "known down", "entity", "x"))
                    .getMqttMessage();
            assertThat(puback.getReasonCode().getCode()).isEqualTo(0x97);
            assertThat(puback.getReasonString().orElseThrow().toString()).contains("Kafka");
            next.publish("t", MqttQos.AT_MOST_ONCE, "dropped", "entity", "x");
            await().until(() -> stack.count("hereabouts.edge.dropped", "qos", "0") > 0);

            assertThat(MqttTestClient.create(edge.port(), "without will").tryConnect())
                    .as("known down")
                    .isEqualTo(0x88);
            assertThat(stack.count("hereabouts.edge.refused", "reason", "session_unavailable"))
                    .isEqualTo(2);

            assertThat(unsuback).as("the session is not stored").isNotDone();
        }
    }

    /**
     * Cutting the proxy affects only new Kafka clients, which must bootstrap through it. Existing Kafka clients connect
     * directly to the broker's address.
     */
    @Test
    void shouldFollowTheSecurityFileWhileTheWorldCannotBeRead(@TempDir Path directory) throws Exception {
        TestKafka broker = TestKafka.shared();
        String kafka = broker.bootstrapServers();
        try (CapturedLog failures = new CapturedLog("io.hereabouts.bridge.security.AuthorizedEntityCache");
                FaultProxy proxy =
                        FaultProxy.to("localhost", Integer.parseInt(kafka.substring(kafka.lastIndexOf(':') + 1)));
                SecuredStack secured = new SecuredStack(
                        directory,
                        broker,
                        new KafkaConnection(
                                "127.0.0.1:" + proxy.port(), Map.of("consumer.default.api.timeout.ms", "5000")))) {
            String byCategory = secured.text();
            secured.replace(byCategory.replaceAll("(?m)^.*works/#.*\n", ""));
            Edge edge = secured.another("another");
            MqttTestClient bob = secured.client(edge, "c1", "bob");
            bob.connect();

            proxy.cut();
            secured.replace(byCategory.replaceAll("(?m)^  bob:.*\n", ""));
            await().until(() -> bob.disconnectCause().isPresent());
            assertThat(failures.lines()).as("still waiting for Kafka").isEmpty();
            await().until(() -> !failures.lines().isEmpty());

            proxy.restore();
            try (MqttTestClient works = secured.client(edge, "c2", "works")) {
                works.connect();
                await().ignoreExceptions()
                        .untilAsserted(() -> works.blocking()
                                .publish(MqttPackets.message(
                                        "works/a", MqttQos.AT_LEAST_ONCE, "x", "entity", "road/1")));
            }
        }
    }

    private static Mqtt5Publish will() {
        return MqttPackets.message("t", MqttQos.AT_LEAST_ONCE, "gone", "entity", "x");
    }
}
