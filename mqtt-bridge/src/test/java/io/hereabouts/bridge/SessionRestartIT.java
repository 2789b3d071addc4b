package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what the sessions of an edge keep when the edge stops and starts again. */
class SessionRestartIT {

    private static final String ONE = descriptor("zone/1");
    private static final NeighborhoodId N1 = neighborhood(ONE);
    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;
    private static final MqttQos QOS_2 = MqttQos.EXACTLY_ONCE;

    private final EdgeStack stack = new EdgeStack();
    private final ScriptedPipeline pipeline = stack.pipeline();

    @BeforeEach
    void define() {
        pipeline.define(N1, "a1", "a2");
    }

    @AfterEach
    void close() {
        stack.close();
    }

    private static MqttTestClient resume(Edge edge, String id) {
        MqttTestClient client = MqttTestClient.create(edge.port(), id);
        assertThat(client.resumeSession(3_600)).as("session of " + id).isTrue();
        return client;
    }

    private static MqttTestClient persistent(Edge edge, String id) {
        return MqttTestClient.create(edge.port(), id).startSession(3_600);
    }

    @Test
    void shouldDeliverInOrderWhatCameWhileTheEdgeWasDown() {
        Edge first = stack.edge("e");
        MqttTestClient persistent = persistent(first, "offline");
        persistent.subscribe("t", QOS_2, "neighborhood", ONE, "neighborhood-id", "here");
        persistent.subscribe("p/+", QOS_1);
        persistent.subscribe("$hereabouts/neighborhoods/#", QOS_1);
        persistent.disconnect();
        MqttTestClient publisher = stack.client(stack.edge("other"), "p");
        publish(publisher, 0, 300);
        await().untilAsserted(() -> assertThat(queued()).isEqualTo(300));
        first.close();
        assertThat(stack.subscriptions()).hasSize(3);
        publish(publisher, 300, 600);

        Edge second = stack.edge("e");
        MqttTestClient again = resume(second, "offline");
        await().until(() -> numbers(again).size() >= 600);
        publish(publisher, 600, 610);
        publisher.publish("p/x", QOS_1, "plain", "entity", "nobody knows it");
        await().until(() -> again.payloads().contains("plain") && numbers(again).size() >= 610);

        assertThat(numbers(again).stream().filter(n -> n % 2 == 0))
                .as("QoS 1")
                .isSorted()
                .doesNotHaveDuplicates();
        assertThat(numbers(again))
                .as("all, no duplicates")
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, 610).boxed().toList());

        again.blocking().unsubscribeWith().topicFilter("t").send();
        await().untilAsserted(() -> assertThat(stack.subscriptions()).hasSize(2));
        again.endSession();
        await().untilAsserted(() -> assertThat(stack.subscriptions()).isEmpty());
        await().untilAsserted(
                        () -> assertThat(stack.table(stack.topics.interests())).isEmpty());
    }

    @Test
    void shouldLoadScatteredMessagesFromTheDeliveriesOfTwoEdges() {
        int devices = 8;
        int messages = 320;
        List<Edge> edges = List.of(stack.edge("stops"), stack.edge("stays"));
        for (int device = 0; device < devices; device++) {
            MqttTestClient client = persistent(edges.get(device % 2), "device-" + device);
            client.subscribe("cmd/" + device, QOS_1);
            client.disconnect();
        }
        MqttTestClient publisher = stack.client(edges.get(1), "p");
        for (int n = 0; n < messages; n++) {
            publisher.publish("cmd/" + n % devices, QOS_1, String.valueOf(n));
        }
        edges.get(0).close();

        for (int device : List.of(5, 2, 7, 0, 3, 6, 1, 4)) {
            MqttTestClient again = resume(edges.get(1), "device-" + device);
            List<String> expected = IntStream.iterate(device, n -> n < messages, n -> n + devices)
                    .mapToObj(String::valueOf)
                    .toList();
            await().untilAsserted(() -> assertThat(again.payloads()).isEqualTo(expected));
            again.disconnect();
        }
    }

    @Test
    void shouldStoreAPayloadWithNoSessionThatWaitsForIt() {
        int clients = 8;
        byte[] incompressible = new byte[1_000_000];
        new Random(1).nextBytes(incompressible);
        Edge first = stack.edge("e");
        for (int c = 0; c < clients; c++) {
            MqttTestClient persistent = persistent(first, "offline-" + c);
            persistent.subscribe("t", QOS_1, "neighborhood", ONE, "neighborhood-id", "name-" + c);
            persistent.disconnect();
        }

        stack.client(first, "p")
                .blocking()
                .publish(MqttPackets.message("t", QOS_1, "", "entity", "a1")
                        .extend()
                        .payload(incompressible)
                        .build());
        await().untilAsserted(() -> assertThat(queued()).isEqualTo(clients));
        first.close();

        assertThat(stack.records(stack.topics.sessions()).stream()
                        .mapToInt(record -> record.serializedValueSize())
                        .sum())
                .isLessThan(incompressible.length);
        Edge second = stack.edge("e");
        for (int c = 0; c < clients; c++) {
            MqttTestClient again = resume(second, "offline-" + c);
            Mqtt5Publish copy = await().until(again.received()::poll, Objects::nonNull);
            assertThat(copy.getPayloadAsBytes()).isEqualTo(incompressible);
            assertThat(MqttPackets.propertyValues(copy, "neighborhood-id")).containsExactly("name-" + c);
            again.endSession();
        }
    }

    @Test
    void shouldResumeAClientThatWasInTheMiddleOfAQos2Exchange() throws Exception {
        Edge first = stack.edge("e");
        MqttTestClient publisher = stack.client(first, "p");
        try (RawMqtt leaves = new RawMqtt(first.port())) {
            byte[] sessionExpiry = {0x11, 0, 0, 0, 60};
            leaves.connect("leaves".getBytes(StandardCharsets.UTF_8), "", "", sessionExpiry);
            assertThat(leaves.reason()).isZero();
            leaves.subscribe(new byte[0], "p", 2);
            assertThat(leaves.granted(1)).containsExactly(2);
            publisher.publish("p", QOS_2, "finished");
            leaves.complete(leaves.receiveUpToPubrel());
            publisher.publish("p", QOS_2, "unfinished");
            leaves.receiveUpToPubrel();
        }
        first.close();

        Edge second = stack.edge("e");
        stack.client(second, "p").publish("p", QOS_1, "new");

        MqttTestClient again = resume(second, "leaves");
        await().untilAsserted(() -> assertThat(again.payloads()).containsExactly("new"));
    }

    @Test
    void shouldWriteAQos2PublishOnceUntilItIsReleasedWhateverDupSays() throws Exception {
        Edge first = stack.edge("e");
        assertThat(RawMqtt.inSession(first.port(), true, "t", "x", "same")).isZero();
        first.close();

        try (RawMqtt back = new RawMqtt(stack.edge("e").port())) {
            byte[] sessionExpiry = {0x11, 0, 0, 0, 60};
            back.connect("in session".getBytes(StandardCharsets.UTF_8), "", "", sessionExpiry, false);
            assertThat(back.reason()).isZero();
            assertThat(back.publishAgain(2, 1, "t", "x", "same")).isZero();
            back.release(1);
            assertThat(back.publishAgain(2, 1, "t", "x", "same")).isZero();
            assertThat(back.publishAgain(1, 2, "t", "x", "same")).isZero();
        }

        List<String> ids = new ArrayList<>();
        for (var record : stack.records(stack.topics.publications())) {
            ids.add(Framing.decode(record.value(), Publication.class).getPublicationId());
        }
        assertThat(ids).hasSize(3).doesNotHaveDuplicates();
    }

    @Test
    void shouldGiveUpSessionsThatGoToAnotherEdgeBeforeOrAfterTheRestart() {
        Edge first = stack.edge("e");
        for (String id : List.of("before", "after")) {
            MqttTestClient client = persistent(first, id);
            client.subscribe("t", QOS_1, "neighborhood", ONE);
            client.subscribe("p", QOS_1);
            client.disconnect();
        }
        first.close();
        Edge other = stack.edge("other");
        MqttTestClient before = resume(other, "before");

        Edge second = stack.edge("e");

        await().until(() -> second.subscriptions("before").isEmpty());
        assertThat(second.subscriptions("after")).hasSize(2);
        assertThat(stack.claims("after")).containsExactly("e");
        MqttTestClient after = resume(other, "after");
        await().until(() -> second.subscriptions("after").isEmpty());
        await().untilAsserted(() -> assertThat(pipeline.interests())
                .extracting(interest -> interest.edge().value())
                .containsOnly("other"));
        List.of(before, after).forEach(MqttTestClient::endSession);
        await().until(() ->
                stack.claims("before").isEmpty() && stack.claims("after").isEmpty());
    }

    @Test
    void shouldReportWhatARestoredSubscriptionWaitsFor() {
        try (Edge first = stack.edge("e")) {
            persistent(first, "c").subscribe("t", QOS_1);
        }
        pipeline.sendApplied = false;

        Edge second = stack.edge("e", b -> b.retry(Duration.ofMillis(300)));

        Callable<String> waitingFor = () -> second.subscriptions("c").get(0).waitingFor();
        await().until(waitingFor, "the router has not applied partitions [0, 1, 2]"::equals);
        pipeline.sendApplied = true;
        await().until(waitingFor, "nothing"::equals);
    }

    private void publish(MqttTestClient publisher, int from, int to) {
        List<CompletableFuture<?>> acknowledged = new ArrayList<>();
        for (int i = from; i < to; i++) {
            acknowledged.add(publisher
                    .async()
                    .publish(MqttPackets.message("t", i % 2 == 0 ? QOS_1 : QOS_2, String.valueOf(i), "entity", "a1")));
        }
        acknowledged.forEach(CompletableFuture::join);
    }

    private static List<Integer> numbers(MqttTestClient client) {
        return client.payloads().stream()
                .filter(p -> p.matches("\\d+"))
                .map(Integer::valueOf)
                .toList();
    }

    /** Returns the number of queued messages, according to the metric {@code hereabouts.edge.queued}. */
    private double queued() {
        return stack.meters.find("hereabouts.edge.queued").gauges().stream()
                .mapToDouble(g -> g.value())
                .sum();
    }
}
