package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an offline session keeps when its queue overflows. */
class QueueStrategyIT {

    private static final String ONE = descriptor("zone/1");
    private static final int SENT = 100;
    private static final int QUEUE = 40;
    private static final int PLAIN_QUEUE = 10;
    private static final int WINDOW = 5;

    /** Of some bytes of payload about 330 each: some 30. */
    private static final long WAITING_BYTES = 10_000;

    @TempDir
    Path directory;

    private final EdgeStack stack = new EdgeStack();
    private final ScriptedPipeline pipeline = stack.pipeline();

    @AfterEach
    void close() {
        stack.close();
    }

    private Edge edge(boolean discardOldest, Optional<Path> sessions, int window, long queueBytes) {
        return stack.edge("e", b -> b.sessions(sessions)
                .discardOldest(discardOldest)
                .window(window)
                .queueMessages(QUEUE)
                .queueBytes(queueBytes)
                .plainQueue(PLAIN_QUEUE));
    }

    /** Returns the publisher. */
    private MqttTestClient sendWhileOffline(Edge edge) {
        MqttTestClient offline = MqttTestClient.create(edge.port(), "offline");
        offline.startSession(3_600);
        offline.subscribe("t", MqttQos.AT_LEAST_ONCE, "neighborhood", ONE);
        offline.disconnect();
        MqttTestClient publisher = stack.client(stack.edge("other"), "p");
        List<CompletableFuture<?>> acknowledged = new ArrayList<>();
        for (int i = 0; i < SENT; i++) {
            acknowledged.add(publisher
                    .async()
                    .publish(MqttPackets.message("t", MqttQos.AT_LEAST_ONCE, String.valueOf(i), "entity", "a1")));
        }
        acknowledged.forEach(CompletableFuture::join);
        return publisher;
    }

    /** What the client gets of the messages that came while it was offline. */
    private List<Integer> got(Edge edge, String dropped) {
        MqttTestClient publisher = sendWhileOffline(edge);
        MqttTestClient again = MqttTestClient.create(edge.port(), "offline");
        await().untilAsserted(() -> assertThat(stack.count("hereabouts.edge.dropped", "reason", dropped))
                .isPositive());
        publisher.publish("t", MqttQos.AT_LEAST_ONCE, String.valueOf(SENT), "entity", "a1");
        again.resumeSession(3_600);
        await().until(() -> again.payloads().contains(String.valueOf(SENT)));
        List<Integer> got = again.payloads().stream().map(Integer::valueOf).toList();
        await().untilAsserted(() -> assertThat(stack.count("hereabouts.edge.delivered") + droppedTotal())
                .as("delivered and dropped")
                .isEqualTo(SENT + 1));
        assertThat(stack.count("hereabouts.edge.delivered")).isEqualTo(got.size());
        assertThat(stack.count("hereabouts.edge.dropped", "reason", dropped)).isEqualTo(droppedTotal());
        again.endSession();
        return got;
    }

    private double droppedTotal() {
        return stack.count("hereabouts.edge.dropped");
    }

    @Test
    void shouldKeepTheNewestOnDisk() {
        pipeline.define(neighborhood(ONE), "a1");
        List<Integer> got = got(edge(true, Optional.of(directory.resolve("mqtt")), 1_000, 64L << 20), "broker_queue");
        assertThat(got).isEqualTo(upTo(SENT + 1 - QUEUE - PLAIN_QUEUE, SENT + 1));
    }

    @Test
    void shouldKeepTheNewestInMemory() {
        pipeline.define(neighborhood(ONE), "a1");
        List<Integer> got = got(edge(true, Optional.empty(), WINDOW, WAITING_BYTES), "client_queue_full");
        assertThat(got).startsWith(0, 1, 2, 3, 4);
        List<Integer> waited = got.subList(WINDOW, got.size());
        assertThat(waited).hasSizeBetween(20, 40);
        assertThat(waited).isEqualTo(upTo(SENT + 1 - waited.size(), SENT + 1));
    }

    @Test
    void shouldKeepTheOldestByDefault() {
        pipeline.define(neighborhood(ONE), "a1");
        Edge edge = edge(false, Optional.of(directory.resolve("mqtt")), 1_000, 64L << 20);
        MqttTestClient publisher = sendWhileOffline(edge);
        await().untilAsserted(() -> assertThat(stack.count("hereabouts.edge.dropped", "reason", "client_queue_full"))
                .isEqualTo(SENT - QUEUE));
        MqttTestClient again = MqttTestClient.create(edge.port(), "offline");
        again.resumeSession(3_600);
        await().until(() -> again.received().size() >= QUEUE);
        await().untilAsserted(() ->
                assertThat(stack.count("hereabouts.edge.delivered")).isEqualTo(QUEUE));
        publisher.publish("t", MqttQos.AT_LEAST_ONCE, String.valueOf(QUEUE), "entity", "a1");
        await().untilAsserted(() -> assertThat(
                        again.payloads().stream().map(Integer::valueOf).toList())
                .as("and the queue accepts messages again")
                .isEqualTo(upTo(0, QUEUE + 1)));
        assertThat(droppedTotal()).isEqualTo(SENT - QUEUE);
        again.endSession();
    }

    private static List<Integer> upTo(int from, int end) {
        return IntStream.range(from, end).boxed().toList();
    }
}
