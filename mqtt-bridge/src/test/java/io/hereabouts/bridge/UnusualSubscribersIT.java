package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PayloadFormatIndicator;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.stack.SharedStack;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests subscribers whose behavior MQTT 5 allows, although few clients behave that way. */
class UnusualSubscribersIT {

    private static final String ZONE = EdgeStack.descriptor("zone/1");
    private static final byte[] IN_ZONE = RawMqtt.userProperties(1, "neighborhood", ZONE);
    private static final byte[] SESSION = {0x11, 0, 0, 0, 60};
    private static final byte[] SESSION_AND_PACKETS_OF_256 = {0x11, 0, 0, 0, 60, 0x27, 0, 0, 1, 0};

    @RegisterExtension
    static final SharedStack<EdgeStack> STACK = EdgeStack.shared(stack -> stack.edge("e"));

    private EdgeStack stack;
    private Edge edge;
    private String topic;
    private MqttTestClient publisher;

    @BeforeEach
    void start() {
        stack = STACK.get();
        edge = stack.startedEdge("e");
        topic = stack.name("t");
        stack.pipeline().define(EdgeStack.neighborhood(ZONE), "x");
        publisher = stack.client(edge, "publisher");
    }

    @Test
    void shouldContinueAfterAMessageOfQos2ThatItsClientRefused() throws IOException {
        try (RawMqtt reader = reader(SESSION)) {
            subscribe(reader);
            publisher.publish(topic, MqttQos.EXACTLY_ONCE, "unwanted", "entity", "x");
            reader.refuseQos2();

            assertGetsMore(reader);
        }
    }

    @Test
    void shouldKeepAMessageOfQos2ThatItsClientAnswersWithAPuback() throws IOException {
        byte[] packetId;
        try (RawMqtt reader = reader(SESSION)) {
            subscribe(reader);
            publisher.publish(topic, MqttQos.EXACTLY_ONCE, "kept", "entity", "x");
            packetId = reader.receiveQos2();
            reader.acknowledge(packetId);

            assertThat(reader.reason()).isEqualTo(ReasonCode.PROTOCOL_ERROR.code());
        }

        try (RawMqtt reader = reader(SESSION)) {
            assertThat(reader.receiveUpToPubrel()).isEqualTo(packetId);
            reader.complete(packetId);
            assertGetsMore(reader);
        }
    }

    @Test
    void shouldReleaseAMessageOfQos2ThatIsTooLargeToBeSentAgain() throws IOException {
        byte[] packetId;
        try (RawMqtt reader = reader(SESSION)) {
            subscribe(reader);
            publisher.publish(topic, MqttQos.EXACTLY_ONCE, "large".repeat(100), "entity", "x");
            packetId = reader.receiveQos2();
        }

        try (RawMqtt reader = reader(SESSION_AND_PACKETS_OF_256)) {
            assertThat(reader.receivePubrel()).isEqualTo(packetId);
            reader.complete(packetId);
            assertGetsMore(reader);
        }
    }

    @Test
    void shouldLetMessagesExpireWhileTheyWaitForTheReceiveMaximum() {
        try (MqttTestClient reader = holdingUpItsQueue()) {
            publishExpiring("second", 600);
            publishExpiring("short", 1);
            publishExpiring("long", 600);
            awaitRead();
            reader.received().remove().acknowledge();
            await().until(() -> !reader.received().isEmpty());
            long expired = System.currentTimeMillis() + 2_000;
            await().until(() -> System.currentTimeMillis() > expired);

            reader.received().remove().acknowledge();

            await().untilAsserted(() -> assertThat(reader.payloads()).containsExactly("long"));
            assertThat(reader.received().element().getMessageExpiryInterval().orElseThrow())
                    .isBetween(500L, 598L);
            await().until(() -> stack.count("hereabouts.edge.dropped", "reason", "expired") == 1);
        }
    }

    @Test
    void shouldKeepMegabytesOfQos0ForASlowClient() {
        try (MqttTestClient reader = holdingUpItsQueue()) {
            for (int i = 0; i < 40; i++) {
                publisher.publish(topic, MqttQos.AT_MOST_ONCE, "x".repeat(200_000), "entity", "x");
            }
            awaitRead();

            reader.received().remove().acknowledge();

            await().untilAsserted(() -> assertThat(reader.received().size()).isEqualTo(40));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldSendWhatFitsTheMaximumPacketSizeToTheByte(boolean withAllProperties) throws IOException {
        try (RawMqtt reader = reader(SESSION_AND_PACKETS_OF_256)) {
            byte[] identifier = withAllProperties ? new byte[] {0x0B, (byte) 0x80, 1} : new byte[0];
            byte[] properties = ByteBuffer.allocate(IN_ZONE.length + identifier.length)
                    .put(IN_ZONE)
                    .put(identifier)
                    .array();
            reader.subscribe(properties, topic, withAllProperties ? 1 : 0);
            assertThat(reader.granted(1)).hasSize(1);

            List<CompletableFuture<?>> acks = new ArrayList<>();
            for (int bytes = 200; bytes > 50; bytes--) {
                var message = Mqtt5Publish.builder()
                        .topic(topic)
                        .qos(MqttQos.AT_LEAST_ONCE)
                        .payload(new byte[bytes])
                        .userProperties(MqttPackets.userProperties("entity", "x", "unit", "°C"));
                if (withAllProperties) {
                    message = message.contentType("text")
                            .responseTopic("r")
                            .correlationData(new byte[3])
                            .messageExpiryInterval(600)
                            .payloadFormatIndicator(Mqtt5PayloadFormatIndicator.UTF_8);
                }
                acks.add(publisher.publishAsync(message.build()));
            }
            acks.forEach(CompletableFuture::join);

            assertThat(reader.receiveSize()).isEqualTo(256);
            assertThat(stack.count("hereabouts.edge.dropped"))
                    .isEqualTo(stack.count("hereabouts.edge.dropped", "reason", "packet_too_large"));
        }
    }

    /**
     * Returns a subscriber with a Receive Maximum of 1 that has not acknowledged its first message, so that further
     * messages are queued.
     */
    private MqttTestClient holdingUpItsQueue() {
        MqttTestClient reader = MqttTestClient.builder(edge.port(), "reader")
                .manualAcknowledgement()
                .build();
        reader.blocking()
                .connectWith()
                .restrictions()
                .receiveMaximum(1)
                .applyRestrictions()
                .send();
        reader.subscribe(topic, MqttQos.AT_LEAST_ONCE, "neighborhood", ZONE);
        publisher.subscribe(stack.name("marker"), MqttQos.AT_LEAST_ONCE, "neighborhood", ZONE);
        publisher.publish(topic, MqttQos.AT_LEAST_ONCE, "first", "entity", "x");
        await().until(() -> !reader.received().isEmpty());
        return reader;
    }

    /** Waits until the edge has read all earlier publications from Kafka. */
    private void awaitRead() {
        publisher.publish(stack.name("marker"), MqttQos.AT_LEAST_ONCE, "", "entity", "x");
        await().until(() -> !publisher.received().isEmpty());
    }

    private void publishExpiring(String payload, int seconds) {
        publisher
                .blocking()
                .publish(MqttPackets.message(topic, MqttQos.AT_LEAST_ONCE, payload, "entity", "x")
                        .extend()
                        .messageExpiryInterval(seconds)
                        .build());
    }

    private RawMqtt reader(byte[] properties) throws IOException {
        stack.endSessionAfterTest(edge.port(), "r");
        RawMqtt reader = new RawMqtt(edge.port());
        reader.connect(new byte[] {'r'}, "", "", properties, /* cleanStart= */ false);
        assertThat(reader.reason()).isZero();
        return reader;
    }

    private void subscribe(RawMqtt reader) throws IOException {
        reader.subscribe(IN_ZONE, topic, 2);
        assertThat(reader.granted(1)).containsExactly(2);
    }

    private void assertGetsMore(RawMqtt reader) throws IOException {
        publisher.publish(topic, MqttQos.EXACTLY_ONCE, "more", "entity", "x");
        reader.complete(reader.receiveUpToPubrel());
    }
}
