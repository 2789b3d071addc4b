package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.bridge.delivery.CommittedCheckpoint;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An edge is stopped under backpressure: some clients get more than HiveMQ's queues on disk take at once, one gets
 * little.
 */
@Tag("slow")
class ConsumerCheckpointIT {

    private static final String ONE = descriptor("zone/1");
    private static final NeighborhoodId N1 = neighborhood(ONE);
    private static final EdgeId EDGE = EdgeId.of("e");
    private static final List<String> BUSY = List.of("g1", "g2", "g3", "g4", "g5");
    private static final String LARGE = "x".repeat(1_000);
    private static final int MUCH = 4_000;
    private static final int LITTLE = 50;
    private static final int ATTEMPTS = 5;

    @TempDir
    Path directory;

    private final EdgeStack stack = new EdgeStack();
    private final ScriptedPipeline pipeline = stack.pipeline();

    @BeforeEach
    void define() {
        pipeline.define(N1, "a1");
    }

    @AfterEach
    void close() {
        stack.close();
    }

    private Edge persistentEdge() {
        return stack.edge(EDGE.value(), b -> b.sessions(Optional.of(directory.resolve("mqtt"))));
    }

    @Test
    void shouldRedeliverFromTheCheckpointOnlyToClientsThatLag() throws Exception {
        Edge first = persistentEdge();
        BUSY.forEach(client -> subscribe(first, client, "much"));
        subscribe(first, "gets-little", "little");
        MqttTestClient publisher = stack.client(stack.edge("other"), "p");
        first.close();

        int rounds = 0;
        CommittedCheckpoint stopped;
        do {
            publish(publisher, rounds++);
            try (Edge edge = persistentEdge()) {
                // it reads faster than HiveMQ takes, and the client that gets little does not wait for the others
                await().atMost(Duration.ofMinutes(1))
                        .pollInterval(Duration.ofMillis(10))
                        .until(() -> edge.client("gets-little")
                                        .orElseThrow()
                                        .backlog()
                                        .inBroker()
                                >= LITTLE);
            }
            stopped = checkpoint();
        } while (stopped.read() == stopped.offset() && rounds < ATTEMPTS);
        CommittedCheckpoint at = stopped;
        assertThat(BUSY)
                .as("some lag at the end of round %d", rounds)
                .anyMatch(client -> !at.isHad(client, at.read() - 1));
        assertThat(stopped.isHad("gets-little", stopped.read() - 1)).isTrue();

        Edge last = persistentEdge();
        int all = rounds;
        MqttTestClient little = resume(last, "gets-little");
        List<MqttTestClient> busy =
                BUSY.stream().map(client -> resume(last, client)).toList();
        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            assertThat(little.received()).hasSizeGreaterThanOrEqualTo(all * LITTLE);
            assertThat(busy).allSatisfy(much -> assertThat(much.received()).hasSizeGreaterThanOrEqualTo(all * MUCH));
        });
        await().until(() -> checkpoint().read() == checkpoint().offset());
        assertThat(numbers(little)).as("in order, no duplicates").isEqualTo(upTo(all * LITTLE));
        assertThat(busy)
                .allSatisfy(much ->
                        assertThat(numbers(much)).as("in order, no duplicates").isEqualTo(upTo(all * MUCH)));
        assertThat(stack.count("hereabouts.edge.dropped")).isZero();
    }

    private static void subscribe(Edge edge, String id, String topic) {
        MqttTestClient client = MqttTestClient.create(edge.port(), id);
        client.startSession(3_600);
        client.subscribe(topic, MqttQos.EXACTLY_ONCE, "neighborhood", ONE);
        client.disconnect();
    }

    private static MqttTestClient resume(Edge edge, String id) {
        MqttTestClient client = MqttTestClient.create(edge.port(), id);
        assertThat(client.resumeSession(3_600)).isTrue();
        return client;
    }

    private static void publish(MqttTestClient publisher, int round) {
        List<CompletableFuture<?>> acknowledged = new ArrayList<>();
        for (int i = 0; i < MUCH; i++) {
            acknowledged.add(publisher
                    .async()
                    .publish(MqttPackets.message(
                            "much", MqttQos.EXACTLY_ONCE, (round * MUCH + i) + " " + LARGE, "entity", "a1")));
            if (i % (MUCH / LITTLE) == 0) {
                acknowledged.add(publisher
                        .async()
                        .publish(MqttPackets.message(
                                "little",
                                MqttQos.EXACTLY_ONCE,
                                (round * LITTLE + i / (MUCH / LITTLE)) + " ",
                                "entity",
                                "a1")));
            }
        }
        acknowledged.forEach(CompletableFuture::join);
    }

    /** The checkpoint that the edge has committed. */
    private CommittedCheckpoint checkpoint() throws Exception {
        try (Admin admin = Admin.create(stack.kafka.base("test"))) {
            Collection<OffsetAndMetadata> points = admin.listConsumerGroupOffsets(stack.topics.deliveriesGroup(EDGE))
                    .partitionsToOffsetAndMetadata()
                    .get()
                    .values();
            OffsetAndMetadata point = points.iterator().next();
            return new CommittedCheckpoint(point.offset(), point.metadata());
        }
    }

    private static List<Integer> numbers(MqttTestClient client) {
        return client.payloads().stream()
                .map(payload -> Integer.valueOf(payload.substring(0, payload.indexOf(' '))))
                .toList();
    }

    private static List<Integer> upTo(int end) {
        return IntStream.range(0, end).boxed().toList();
    }
}
