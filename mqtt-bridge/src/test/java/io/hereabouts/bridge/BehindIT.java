package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.bridge.EdgeStack.Client;
import io.hereabouts.bridge.delivery.ReadingPoint;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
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

/** Clients that get more than HiveMQ's queues on disk take at once, and one that gets little, on an edge that is stopped meanwhile. */
@Tag("slow")
class BehindIT {

    private static final String ONE = descriptor("zone/1");
    private static final NeighborhoodId N1 = neighborhood(ONE);
    private static final EdgeId EDGE = EdgeId.of("e");
    private static final List<String> GREEDY = List.of("g1", "g2", "g3", "g4", "g5");
    private static final String LARGE = "x".repeat(1_000);
    private static final int MUCH = 4_000;
    private static final int LITTLE = 50;
    private static final int ATTEMPTS = 5;

    @TempDir
    Path folder;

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

    private Edge keeping() {
        return stack.edge(EDGE.value(), b -> b.sessions(Optional.of(folder.resolve("mqtt"))));
    }

    @Test
    void shouldGiveOnlyThoseWhoAreBehindWhatTheyLack() throws Exception {
        Edge first = keeping();
        GREEDY.forEach(client -> subscribe(first, client, "much"));
        subscribe(first, "gets-little", "little");
        Client publisher = stack.client(stack.edge("other"), "p");
        first.close();

        int rounds = 0;
        ReadingPoint stopped;
        do {
            publish(publisher, rounds++);
            // it reads faster than HiveMQ takes
            keeping().close();
            stopped = stoppedAt();
        } while (stopped.read() == stopped.offset() && rounds < ATTEMPTS);
        ReadingPoint at = stopped;
        assertThat(GREEDY)
                .as("some are behind at the end of round %d", rounds)
                .anyMatch(client -> !at.isHad(client, at.read() - 1));
        assertThat(stopped.isHad("gets-little", stopped.read() - 1)).isTrue();

        Edge last = keeping();
        int all = rounds;
        Client little = resume(last, "gets-little");
        List<Client> greedy =
                GREEDY.stream().map(client -> resume(last, client)).toList();
        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            assertThat(little.received).hasSizeGreaterThanOrEqualTo(all * LITTLE);
            assertThat(greedy).allSatisfy(much -> assertThat(much.received).hasSizeGreaterThanOrEqualTo(all * MUCH));
        });
        await().until(() -> stoppedAt().read() == stoppedAt().offset());
        assertThat(numbers(little)).as("in order, none twice").isEqualTo(upTo(all * LITTLE));
        assertThat(greedy)
                .allSatisfy(much ->
                        assertThat(numbers(much)).as("in order, none twice").isEqualTo(upTo(all * MUCH)));
        assertThat(stack.count("hereabouts.edge.dropped")).isZero();
    }

    private static void subscribe(Edge edge, String id, String topic) {
        Client client = new Client(edge, id);
        client.mqtt.connectWith().sessionExpiryInterval(3_600).send();
        client.subscribe(topic, MqttQos.EXACTLY_ONCE, "neighborhood", ONE);
        client.mqtt.disconnect();
    }

    private static Client resume(Edge edge, String id) {
        Client client = new Client(edge, id);
        assertThat(client.mqtt
                        .connectWith()
                        .cleanStart(false)
                        .sessionExpiryInterval(3_600)
                        .send()
                        .isSessionPresent())
                .isTrue();
        return client;
    }

    private static void publish(Client publisher, int round) {
        List<CompletableFuture<?>> acknowledged = new ArrayList<>();
        for (int i = 0; i < MUCH; i++) {
            acknowledged.add(publisher.async.publish(
                    Client.message("much", MqttQos.EXACTLY_ONCE, (round * MUCH + i) + " " + LARGE, "entity", "a1")));
            if (i % (MUCH / LITTLE) == 0) {
                acknowledged.add(publisher.async.publish(Client.message(
                        "little", MqttQos.EXACTLY_ONCE, (round * LITTLE + i / (MUCH / LITTLE)) + " ", "entity", "a1")));
            }
        }
        acknowledged.forEach(CompletableFuture::join);
    }

    /** Where the edge says that it has come to. */
    private ReadingPoint stoppedAt() throws Exception {
        try (Admin admin = Admin.create(stack.kafka.base("test"))) {
            Collection<OffsetAndMetadata> points = admin.listConsumerGroupOffsets(stack.topics.deliveriesGroup(EDGE))
                    .partitionsToOffsetAndMetadata()
                    .get()
                    .values();
            OffsetAndMetadata point = points.iterator().next();
            return ReadingPoint.parse(point.offset(), point.metadata());
        }
    }

    private static List<Integer> numbers(Client client) {
        return client.payloads().stream()
                .map(payload -> Integer.valueOf(payload.substring(0, payload.indexOf(' '))))
                .toList();
    }

    private static List<Integer> upTo(int end) {
        return IntStream.range(0, end).boxed().toList();
    }
}
