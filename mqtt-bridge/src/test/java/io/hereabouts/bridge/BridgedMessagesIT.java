package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Messages without entity are bridged between edges, as if those were one broker. */
class BridgedMessagesIT {

    private static final MqttQos QOS_0 = MqttQos.AT_MOST_ONCE;
    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;
    private static final MqttQos QOS_2 = MqttQos.EXACTLY_ONCE;

    private static final int TOPICS = 20;

    private final EdgeStack stack = new EdgeStack();
    private final ScriptedPipeline pipeline = stack.pipeline();

    @AfterEach
    void close() {
        stack.close();
    }

    private Edge edge(String name) {
        return stack.edge(name, b -> b);
    }

    @Test
    @Tag("slow")
    void shouldBridgeEachMessageOnceInOrderAndWithoutLoops() {
        Edge east = edge("east");
        Edge west = edge("west");
        MqttTestClient here = stack.client(east, "here");
        MqttTestClient there = stack.client(west, "there");
        here.subscribe("#", QOS_2);
        there.subscribe("#", QOS_2);
        there.subscribe("chat/+", QOS_1, "neighborhood", descriptor("zone/1"));
        pipeline.define(neighborhood(descriptor("zone/1")), "a1");
        List<CompletableFuture<?>> acknowledged = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            acknowledged.add(here.async().publish(MqttPackets.message("chat/a", QOS_1, String.valueOf(i))));
        }
        acknowledged.forEach(CompletableFuture::join);
        here.publish("chat/a", QOS_0, "at 0");
        here.publish("chat/a", QOS_2, "at 2");
        here.publish("local", QOS_1, "stays");
        there.publish("fresh/news", QOS_2, "back");

        List<String> all = new ArrayList<>(
                IntStream.range(0, 200).mapToObj(String::valueOf).toList());
        await().untilAsserted(() -> {
            assertThat(there.payloads()).contains("at 0", "at 2", "back");
            assertThat(there.payloads().stream().filter(all::contains)).containsExactlyElementsOf(all);
            assertThat(here.payloads()).contains("stays", "back");
        });
        // behind all that came before it on its topic, on both edges
        there.publish("chat/a", QOS_1, "last");
        await().untilAsserted(() -> assertThat(here.payloads()).contains("last"));
        await().untilAsserted(() -> assertThat(there.payloads()).contains("last"));
        assertThat(here.payloads()).hasSize(200 + 5).doesNotHaveDuplicates();
        assertThat(there.payloads()).hasSize(200 + 4).doesNotHaveDuplicates().doesNotContain("stays");
        assertThat(stack.records(stack.topics.publications())).hasSize(200 + 4);
    }

    @Test
    void shouldBridgeAllPropertiesOfAMessageAndRetainIt() throws InterruptedException {
        Edge east = edge("east");
        Edge west = edge("west");
        MqttTestClient here = stack.client(east, "here");
        here.blocking()
                .publish(Mqtt5Publish.builder()
                        .topic("chat/b")
                        .qos(QOS_2)
                        .retain(true)
                        .payload("kept".getBytes(StandardCharsets.UTF_8))
                        .contentType("text/plain")
                        .responseTopic("chat/answers")
                        .correlationData(new byte[] {1, 2})
                        .messageExpiryInterval(100)
                        .userProperties(MqttPackets.userProperties("k", "2", "k", "1", "j", "3"))
                        .build());
        await().untilAsserted(() -> assertRetained(west));
        assertRetained(edge("later"));
    }

    private void assertRetained(Edge edge) throws InterruptedException {
        MqttTestClient late = stack.client(edge, "late");
        late.subscribe("chat/#", QOS_2);
        assertThat(late.received().poll(2, TimeUnit.SECONDS)).isNotNull().satisfies(message -> {
            assertThat(MqttPackets.payload(message)).isEqualTo("kept");
            assertThat(message.isRetain()).isTrue();
            assertThat(message.getQos()).isEqualTo(QOS_2);
            assertThat(String.valueOf(message.getContentType().orElseThrow())).isEqualTo("text/plain");
            assertThat(String.valueOf(message.getResponseTopic().orElseThrow())).isEqualTo("chat/answers");
            assertThat(message.getCorrelationData()).contains(ByteBuffer.wrap(new byte[] {1, 2}));
            assertThat(message.getMessageExpiryInterval().orElseThrow()).isBetween(1L, 100L);
            assertThat(message.getUserProperties()).isEqualTo(MqttPackets.userProperties("k", "2", "k", "1", "j", "3"));
        });
    }

    @Test
    @Tag("slow")
    void shouldRetainTheSameOnAllEdgesWhenTwoRetainAtOnce() {
        List<Edge> edges = new ArrayList<>(List.of(edge("east"), edge("west")));
        List<MqttTestClient> clients =
                edges.stream().map(e -> stack.client(e, "on " + e.port())).toList();
        List<CompletableFuture<?>> acknowledged = new ArrayList<>();
        for (int i = 0; i < 3 * TOPICS; i++) {
            for (MqttTestClient each : clients) {
                String payload = i
                        + each.blocking()
                                .getConfig()
                                .getClientIdentifier()
                                .orElseThrow()
                                .toString();
                acknowledged.add(each.async().publish(retained("chat/" + i % TOPICS, payload)));
            }
        }
        acknowledged.forEach(CompletableFuture::join);
        edges.add(edge("later"));

        await().untilAsserted(() -> {
            Map<String, String> everywhere = retainedOn(edges.get(2));
            for (Edge each : edges) {
                assertThat(retainedOn(each)).hasSize(TOPICS).isEqualTo(everywhere);
            }
        });
    }

    /** One for each topic, as a new client gets it. */
    private Map<String, String> retainedOn(Edge edge) {
        MqttTestClient client = stack.client(edge, "new on " + edge.port());
        client.subscribe("chat/#", QOS_1);
        await().until(() -> client.received().size() >= TOPICS);
        client.disconnect();
        return client.received().stream()
                .collect(Collectors.toMap(m -> m.getTopic().toString(), MqttPackets::payload));
    }

    private static Mqtt5Publish retained(String topic, String payload) {
        return MqttPackets.message(topic, QOS_1, payload).extend().retain(true).build();
    }

    @Test
    @Tag("slow")
    void shouldDropRetainedMessagesThatWereClearedDuringALongDowntime(@TempDir Path directory) throws Exception {
        UnaryOperator<EdgeConfig.Builder> persistent = b -> b;
        Edge away = stack.edge("away", persistent);
        MqttTestClient here = stack.client(edge("here"), "here");
        for (String topic : List.of("chat/cleared", "chat/replaced")) {
            here.blocking().publish(retained(topic, "old"));
        }
        MqttTestClient witness = stack.client(away, "sees it");
        witness.subscribe("chat/#", QOS_1);
        await().until(() -> witness.received().size() == 2);
        away.close();
        here.blocking().publish(retained("chat/cleared", ""));
        here.blocking().publish(retained("chat/replaced", "new"));

        MqttTestClient back = stack.client(stack.edge("away", persistent), "back");
        back.subscribe("chat/#", QOS_1);
        back.publish("chat/live", QOS_1, "live");
        await().untilAsserted(() -> assertThat(back.payloads()).contains("new", "live"));
        assertThat(back.payloads()).containsExactlyInAnyOrder("new", "live");
    }

    @Test
    void shouldBridgeTheWillOfALostClientOnly() {
        Edge east = edge("east");
        MqttTestClient there = stack.client(edge("west"), "there");
        MqttTestClient here = stack.client(east, "here");
        for (MqttTestClient each : List.of(here, there)) {
            each.subscribe("#", QOS_1);
        }
        for (String id : List.of("says goodbye", "is lost")) {
            MqttTestClient leaves = MqttTestClient.create(east.port(), id);
            leaves.blocking()
                    .connectWith()
                    .willPublish()
                    .topic("chat/" + id)
                    .qos(QOS_1)
                    .payload(id.getBytes(StandardCharsets.UTF_8))
                    .applyWillPublish()
                    .send();
            leaves.blocking()
                    .disconnectWith()
                    .reasonCode(
                            id.equals("is lost")
                                    ? Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE
                                    : Mqtt5DisconnectReasonCode.NORMAL_DISCONNECTION)
                    .send();
        }
        for (MqttTestClient each : List.of(here, there)) {
            await().untilAsserted(() -> assertThat(each.payloads()).containsExactly("is lost"));
        }
        await().untilAsserted(() -> assertThat(stack.wills()).isEmpty());
        assertThat(stack.records(stack.topics.publications())).hasSize(1);
    }
}
