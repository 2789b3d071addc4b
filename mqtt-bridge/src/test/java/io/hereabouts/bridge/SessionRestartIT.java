package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.bridge.EdgeStack.Client;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sessions of an edge that keeps them, when it is started again. */
class SessionRestartIT {

    private static final String ONE = descriptor("zone/1");
    private static final NeighborhoodId N1 = neighborhood(ONE);
    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;
    private static final MqttQos QOS_2 = MqttQos.EXACTLY_ONCE;

    @TempDir
    Path folder;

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

    private static Client resume(Edge edge, String id) {
        Client client = new Client(edge, id);
        assertThat(client.mqtt
                        .connectWith()
                        .cleanStart(false)
                        .sessionExpiryInterval(3_600)
                        .send()
                        .isSessionPresent())
                .as("session of " + id)
                .isTrue();
        return client;
    }

    private static Client sleeper(Edge edge, String id) {
        Client client = new Client(edge, id);
        client.mqtt.connectWith().sessionExpiryInterval(3_600).send();
        return client;
    }

    @Test
    void shouldDeliverInOrderWhatCameWhileTheEdgeWasDown() {
        Edge first = stack.keeping(folder);
        Client sleeper = sleeper(first, "sleeper");
        sleeper.subscribe("t", QOS_2, "neighborhood", ONE, "neighborhood-id", "here");
        sleeper.subscribe("p/+", QOS_1);
        sleeper.subscribe("$hereabouts/neighborhoods/#", QOS_1);
        sleeper.mqtt.disconnect();
        Client publisher = stack.client(stack.edge("other"), "p");
        publish(publisher, 0, 300);
        await().untilAsserted(() -> assertThat(reached()).isEqualTo(300));
        first.close();
        assertThat(stack.table(stack.topics.subscriptions())).hasSize(2);
        publish(publisher, 300, 600);

        Edge second = stack.keeping(folder);
        Client again = resume(second, "sleeper");
        await().until(() -> numbers(again).size() >= 600);
        publish(publisher, 600, 610);
        publisher.publish("p/x", QOS_1, "plain", "entity", "nobody knows it");
        await().until(() -> again.payloads().contains("plain") && numbers(again).size() >= 610);

        assertThat(numbers(again).stream().filter(n -> n % 2 == 0))
                .as("QoS 1")
                .isSorted()
                .doesNotHaveDuplicates();
        assertThat(numbers(again))
                .as("all, none twice")
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, 610).boxed().toList());
        assertThat(stack.count("hereabouts.edge.repaired", "kind", "untold")).isEqualTo(1);
        again.mqtt.unsubscribeWith().topicFilter("t").send();
        await().untilAsserted(() ->
                assertThat(stack.table(stack.topics.subscriptions())).hasSize(1));
        again.mqtt.disconnectWith().sessionExpiryInterval(0).send();
        await().untilAsserted(() ->
                assertThat(stack.table(stack.topics.subscriptions())).isEmpty());
        await().untilAsserted(
                        () -> assertThat(stack.table(stack.topics.interests())).isEmpty());
    }

    @Test
    void shouldKeepOnePayloadForAllClientsWhateverTheyCallTheNeighborhood() throws IOException {
        int clients = 8;
        byte[] incompressible = new byte[1_000_000];
        new Random(1).nextBytes(incompressible);
        Edge first = stack.keeping(folder);
        for (int c = 0; c < clients; c++) {
            Client sleeper = sleeper(first, "sleeper-" + c);
            sleeper.subscribe("t", QOS_1, "neighborhood", ONE, "neighborhood-id", "name-" + c);
            sleeper.mqtt.disconnect();
        }

        stack.client(first, "p")
                .mqtt
                .publish(Client.message("t", QOS_1, "", "entity", "a1")
                        .extend()
                        .payload(incompressible)
                        .build());
        await().untilAsserted(() -> assertThat(reached()).isEqualTo(clients));
        first.close();

        try (Stream<Path> files = Files.walk(folder)) {
            assertThat(files.filter(file -> file.toString().contains("publish_payload_store"))
                            .mapToLong(file -> file.toFile().length())
                            .sum())
                    .as("bytes of HiveMQ's payload store")
                    .isBetween(1L * incompressible.length, 3L * incompressible.length);
        }
        Edge second = stack.keeping(folder);
        for (int c = 0; c < clients; c++) {
            Client again = resume(second, "sleeper-" + c);
            Mqtt5Publish copy = await().until(again.received::poll, Objects::nonNull);
            assertThat(copy.getPayloadAsBytes()).isEqualTo(incompressible);
            assertThat(EdgeStack.property(copy, "neighborhood-id")).containsExactly("name-" + c);
            again.mqtt.disconnectWith().sessionExpiryInterval(0).send();
        }
    }

    @Test
    void shouldGoOnWhereAClientWasInTheMiddleOfItsLastMessage() throws Exception {
        Edge first = stack.keeping(folder);
        Client publisher = stack.client(first, "p");
        try (RawMqtt leaves = new RawMqtt(first.port(), "127.0.0.1")) {
            byte[] outlives = {0x11, 0, 0, 0, 60};
            leaves.connect("leaves".getBytes(StandardCharsets.UTF_8), "", "", outlives);
            assertThat(leaves.reason()).isZero();
            leaves.subscribe(new byte[0], "p", 2);
            assertThat(leaves.granted(1)).containsExactly(2);
            publisher.publish("p", QOS_2, "finished");
            leaves.complete(leaves.receiveUpToPubrel());
            publisher.publish("p", QOS_2, "unfinished");
            leaves.receiveUpToPubrel();
        }
        first.close();

        Edge second = stack.keeping(folder);
        stack.client(second, "p").publish("p", QOS_1, "new");

        Client again = resume(second, "leaves");
        await().untilAsserted(() -> assertThat(again.payloads()).containsExactly("new"));
    }

    @Test
    void shouldKeepThePublicationIdOfAQos2PublishUntilItIsReleasedWhateverDupSays() throws Exception {
        Edge first = stack.keeping(folder);
        assertThat(RawMqtt.inSession(first, true, "t", "x", "same")).isZero();
        first.close();

        try (RawMqtt back = new RawMqtt(stack.keeping(folder).port(), "127.0.0.1")) {
            byte[] outlives = {0x11, 0, 0, 0, 60};
            back.connect("in session".getBytes(StandardCharsets.UTF_8), "", "", outlives, false);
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
        assertThat(ids).hasSize(4);
        assertThat(ids.get(1)).isEqualTo(ids.get(0));
        assertThat(ids.subList(1, 4)).doesNotHaveDuplicates();
    }

    @Test
    void shouldGiveUpSessionsThatGoToAnotherEdgeBeforeOrAfterTheRestart() {
        Edge first = stack.keeping(folder);
        for (String id : List.of("before", "after")) {
            Client client = sleeper(first, id);
            client.subscribe("t", QOS_1, "neighborhood", ONE);
            client.subscribe("p", QOS_1);
            client.mqtt.disconnect();
        }
        first.close();
        assertThat(stack.table(stack.topics.sessions()))
                .as("claims of sessions that are kept")
                .containsOnlyKeys("before", "after");
        Edge other = stack.edge("other");
        Client before = sleeper(other, "before");
        await().untilAsserted(() -> assertThat(claimOf("before")).isEqualTo("other"));

        stack.keeping(folder);

        await().untilAsserted(() -> assertThat(
                        stack.table(stack.topics.subscriptions()).keySet())
                .hasSize(2)
                .allMatch(key -> key.startsWith("e\0after\0")));
        assertThat(EdgeStack.stored("before"))
                .as("of the edge that was started last")
                .isEmpty();
        await().untilAsserted(() -> assertThat(claimOf("after")).isEqualTo("e"));
        assertThat(before.mqtt.getState().isConnected()).isTrue();

        Client after = sleeper(other, "after");
        await().untilAsserted(() ->
                assertThat(stack.table(stack.topics.subscriptions())).isEmpty());
        assertThat(claimOf("before")).isEqualTo("other");
        for (Client client : List.of(before, after)) {
            client.mqtt.disconnectWith().sessionExpiryInterval(0).send();
        }
        await().untilAsserted(
                        () -> assertThat(stack.table(stack.topics.sessions())).isEmpty());
    }

    private String claimOf(String client) {
        return stack.records(stack.topics.sessions()).stream()
                .filter(r -> new String(r.key(), StandardCharsets.UTF_8).equals(client) && r.value() != null)
                .reduce((earlier, later) -> later)
                .map(r -> {
                    try {
                        return Framing.decode(r.value(), SessionClaim.class).getEdge();
                    } catch (UndecodableException e) {
                        throw new IllegalStateException(e);
                    }
                })
                .orElse("");
    }

    private void publish(Client publisher, int from, int to) {
        List<CompletableFuture<?>> acknowledged = new ArrayList<>();
        for (int i = from; i < to; i++) {
            acknowledged.add(publisher.async.publish(
                    Client.message("t", i % 2 == 0 ? QOS_1 : QOS_2, String.valueOf(i), "entity", "a1")));
        }
        acknowledged.forEach(CompletableFuture::join);
    }

    private static List<Integer> numbers(Client client) {
        return client.payloads().stream()
                .filter(p -> p.matches("\\d+"))
                .map(Integer::valueOf)
                .toList();
    }

    /** How many deliveries have come to HiveMQ for a client that is away: it has so many messages queued. */
    private double reached() {
        return stack.registry.find("hereabouts.edge.in.flight").gauges().stream()
                .mapToDouble(g -> g.value())
                .sum();
    }
}
