package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException;
import com.hivemq.client.mqtt.mqtt5.message.connect.connack.Mqtt5ConnAck;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5Disconnect;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishResult;
import com.hivemq.client.mqtt.mqtt5.message.publish.puback.Mqtt5PubAck;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAckReasonCode;
import io.hereabouts.bridge.EdgeStack.Client;
import io.hereabouts.bridge.SecuredStack.Guest;
import io.hereabouts.bridge.publish.CarriedTopics;
import io.hereabouts.schemas.kafka.KafkaConnection;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.process.FaultProxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Kafka goes away, or the line to it. */
class KafkaDownIT {

    @Test
    void shouldNeverAcknowledgeWhatKafkaDoesNotHave() {
        TestKafka kafka = TestKafka.start();
        try (EdgeStack stack = new EdgeStack(kafka)) {
            Edge edge = stack.edge("e", b -> b.carry(CarriedTopics.of(List.of("plain/carried")))
                    .limits(EdgeStack.waitingForKafka(Duration.ofSeconds(3))));
            Client client = stack.client(edge, "c");
            List<Client> carried = List.of(stack.client(edge, "qos 1"), stack.client(edge, "qos 2"));
            client.publish("t", MqttQos.AT_LEAST_ONCE, "in time", "entity", "x");
            kafka.close();
            List<CompletableFuture<Mqtt5PublishResult>> heardByNobodyHere = List.of(
                    carried.get(0).async.publish(Client.message("plain/carried", MqttQos.AT_LEAST_ONCE, "x")),
                    carried.get(1).async.publish(Client.message("plain/carried", MqttQos.EXACTLY_ONCE, "x")));

            CompletableFuture<Mqtt5ConnAck> connack = new Client(edge, "unkept")
                    .async
                    .connectWith()
                    .willPublish(will())
                    .send();

            Throwable failure = catchThrowableOfType(
                    Throwable.class, () -> client.publish("t", MqttQos.AT_LEAST_ONCE, "too late", "entity", "x"));

            assertThat(failure).as("no success").isNotNull();
            Mqtt5Disconnect disconnect = client.disconnect();
            assertThat(disconnect.getReasonCode().getCode()).isEqualTo(0x97);
            assertThat(disconnect.getReasonString().orElseThrow().toString()).contains("Kafka");
            assertThat(heardByNobodyHere)
                    .allSatisfy(published ->
                            assertThat(published).as("others might hear it").failsWithin(Duration.ofSeconds(10)));
            assertThat(carried).allSatisfy(publisher -> assertThat(
                            publisher.disconnect().getReasonCode().getCode())
                    .isEqualTo(0x97));

            Throwable unconnected =
                    catchThrowableOfType(ExecutionException.class, connack::get).getCause();
            assertThat(unconnected).isInstanceOf(Mqtt5ConnAckException.class);
            Mqtt5ConnAck unkept = ((Mqtt5ConnAckException) Objects.requireNonNull(unconnected)).getMqttMessage();
            assertThat(unkept.getReasonCode().getCode())
                    .as("Kafka does not answer in time")
                    .isEqualTo(0x88);
            assertThat(unkept.getReasonString().orElseThrow().toString()).contains("Kafka");

            Client next = stack.client(edge, "next");
            Mqtt5PubAck puback = catchThrowableOfType(
                            Mqtt5PubAckException.class,
                            () -> next.publish("t", MqttQos.AT_LEAST_ONCE, "known down", "entity", "x"))
                    .getMqttMessage();
            assertThat(puback.getReasonCode().getCode()).isEqualTo(0x97);
            assertThat(puback.getReasonString().orElseThrow().toString()).contains("Kafka");
            next.publish("t", MqttQos.AT_MOST_ONCE, "dropped", "entity", "x");
            await().until(() -> stack.count("hereabouts.edge.dropped", "qos", "0") > 0);

            assertThat(catchThrowableOfType(Mqtt5ConnAckException.class, () -> new Client(edge, "unkept too")
                                    .mqtt
                                    .connectWith()
                                    .willPublish(will())
                                    .send())
                            .getMqttMessage()
                            .getReasonCode()
                            .getCode())
                    .as("known down")
                    .isEqualTo(0x88);
            assertThat(stack.count("hereabouts.edge.refused", "reason", "will_kafka_down"))
                    .isEqualTo(2);

            assertThat(next.subscribe("plain/#", MqttQos.AT_LEAST_ONCE).getReasonCodes())
                    .as("plain MQTT goes on")
                    .containsExactly(Mqtt5SubAckReasonCode.GRANTED_QOS_1);
            next.publish("plain/x", MqttQos.AT_LEAST_ONCE, "plain");
            await().untilAsserted(() -> assertThat(next.payloads()).containsExactly("plain"));
            assertThat(catchThrowableOfType(
                                    Mqtt5PubAckException.class,
                                    () -> next.publish("plain/carried", MqttQos.AT_LEAST_ONCE, "nowhere"))
                            .getMqttMessage()
                            .getReasonCode()
                            .getCode())
                    .as("other edges would not get it")
                    .isEqualTo(0x97);
            next.publish("plain/carried", MqttQos.AT_MOST_ONCE, "here only");
            await().untilAsserted(() -> assertThat(next.payloads()).containsExactly("plain", "here only"));
            await().until(() -> stack.count("hereabouts.edge.dropped", "reason", "not_carried", "qos", "0") == 1);
        }
    }

    /** Whoever is new to Kafka has to take the line that is cut; the others know their way. */
    @Test
    void shouldFollowTheSecurityFileWhileTheWorldCannotBeRead(@TempDir Path folder) throws Exception {
        TestKafka broker = TestKafka.shared();
        String kafka = broker.bootstrapServers();
        ListAppender<ILoggingEvent> failures = new ListAppender<>();
        failures.start();
        Logger logger = (Logger) LoggerFactory.getLogger(EdgeAccess.class);
        logger.addAppender(failures);
        try (FaultProxy line =
                        FaultProxy.to("localhost", Integer.parseInt(kafka.substring(kafka.lastIndexOf(':') + 1)));
                SecuredStack secured = new SecuredStack(
                        folder,
                        new EdgeStack(
                                broker,
                                new KafkaConnection(
                                        "127.0.0.1:" + line.port(),
                                        Map.of("consumer.default.api.timeout.ms", "5000"))))) {
            String byCategory = secured.text();
            secured.replace(byCategory.replaceAll("(?m)^.*works/#.*\n", ""));
            Edge edge = secured.another("another");
            Guest bob = secured.guest(edge, "c1", "bob");
            bob.mqtt.connect();

            line.cut();
            secured.replace(byCategory.replaceAll("(?m)^  bob:.*\n", ""));
            await().until(() -> bob.disconnectCause, Objects::nonNull);
            assertThat(failures.list).as("still waiting for Kafka").isEmpty();
            await().until(() -> !failures.list.isEmpty());

            line.restore();
            try (Guest works = secured.guest(edge, "c2", "works")) {
                works.mqtt.connect();
                await().ignoreExceptions()
                        .untilAsserted(() -> works.mqtt.publish(
                                Client.message("works/a", MqttQos.AT_LEAST_ONCE, "x", "entity", "road/1")));
            }
        } finally {
            logger.detachAppender(failures);
        }
    }

    private static Mqtt5Publish will() {
        return Client.message("t", MqttQos.AT_LEAST_ONCE, "gone", "entity", "x");
    }
}
