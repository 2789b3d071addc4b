package io.hereabouts.bridge;

import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.micrometer.core.instrument.Gauge;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what an edge does when messages arrive faster than a subscriber or the edge itself can take them. */
class FlowControlIT {

    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;

    private final EdgeStack stack = new EdgeStack();

    @BeforeEach
    void startPipeline() {
        stack.pipeline();
    }

    @AfterEach
    void close() {
        stack.close();
    }

    @Test
    void shouldPauseOnlyTheFloodWhileDeliveriesLagAndLoseNothing() throws IOException {
        Edge edge = stack.edge("e");
        MqttTestClient subscriber = stack.client(edge, "subscriber");
        subscriber.subscribe("t", MqttQos.AT_MOST_ONCE);
        MqttTestClient sensor = stack.client(edge, "sensor");
        Gauge backlog = stack.meters.get("hereabouts.edge.backlog.bytes").gauge();
        Gauge paused = stack.meters.get("hereabouts.edge.publishers.paused").gauge();
        List<String> payloads =
                IntStream.range(0, 2_000).mapToObj(String::valueOf).toList();
        var released = new CompletableFuture<Void>();

        try (RawMqtt flood = new RawMqtt(edge.port())) {
            flood.connect(new byte[] {'f'}, "", "", new byte[0]);
            assertThat(flood.reason()).isZero();
            edge.lifecycle.loop().execute(released::join);
            for (String payload : payloads) {
                // These bytes are a PUBLISH at QoS 0 to the topic name "t", without properties.
                flood.send(0x30, ("\0\1t\0" + payload).getBytes(StandardCharsets.UTF_8));
            }
            await().until(() -> paused.value() == 1 && backlog.value() > 0);

            sensor.publish("other", QOS_1, "acknowledged during the pause");
            assertThat(stack.records(stack.topics.publications())).hasSizeLessThan(1_200);
        } finally {
            released.complete(null);
        }

        await().untilAsserted(() -> assertThat(subscriber.payloads()).isEqualTo(payloads));
        assertThat(paused.value()).isZero();
        await("all receipts").until(() -> backlog.value() == 0);
    }

    @Test
    void shouldCountAndLogTheDropsOfAFullQueueAndTellTheClient() {
        Edge edge = stack.edge("e", b -> b.set("edge.queue-messages", 10));
        try (MqttTestClient offline =
                MqttTestClient.create(edge.port(), "reader").startSession(600)) {
            offline.subscribe("t", QOS_1);
        }

        try (CapturedLog log = new CapturedLog("io.hereabouts.bridge.outbox")) {
            publish(edge, 100);

            await().until(() ->
                    stack.count("hereabouts.edge.dropped", "reason", "client_queue_full", "qos", "1") == 90);
            assertThat(log.lines()).singleElement().asString().contains("WARN", "reader", "queue is full");
        }
        try (MqttTestClient reader = MqttTestClient.create(edge.port(), "reader")) {
            reader.resumeSession(0);
            await().until(() -> reader.received().size() == 10);
            assertThat(reader.received())
                    .allSatisfy(MqttPackets::assertDocumented)
                    .flatMap(each -> propertyValues(each, "messages-lost"))
                    .containsExactly("90");
        }
    }

    @Test
    void shouldDisconnectASlowConsumerIfConfiguredAndKeepItsSession() {
        Edge edge = stack.edge(
                "e", b -> b.window(10).set("edge.queue-messages", 50).set("edge.slow-clients", "disconnect"));
        MqttTestClient reader = MqttTestClient.builder(edge.port(), "reader")
                .manualAcknowledgement()
                .build();
        reader.startSession(600).subscribe("t", QOS_1);

        publish(edge, 100);

        assertThat(reader.awaitDisconnect().getReasonCode()).isEqualTo(Mqtt5DisconnectReasonCode.QUOTA_EXCEEDED);
        assertThat(stack.count("hereabouts.edge.refused", "packet", "connection", "reason", "slow"))
                .isEqualTo(1);
        try (MqttTestClient again = MqttTestClient.create(edge.port(), "reader")) {
            assertThat(again.resumeSession(0)).isTrue();
            await().untilAsserted(() -> assertThat(again.payloads()).contains("m0", "m9"));
        }
    }

    private void publish(Edge edge, int count) {
        MqttTestClient publisher = stack.client(edge, "p");
        IntStream.range(0, count)
                .mapToObj(i -> publisher.publishAsync("t", 1, "m" + i))
                .toList()
                .forEach(CompletableFuture::join);
    }
}
