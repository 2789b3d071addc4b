package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt3.Mqtt3BlockingClient;
import com.hivemq.client.mqtt.mqtt3.Mqtt3Client;
import io.hereabouts.bridge.outbox.StoredOutbox;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.ReceivedPublish;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.avro.specific.SpecificRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class RoamingIT {

    private static final String ZONE = descriptor("zone/1");
    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;
    private static final MqttQos QOS_2 = MqttQos.EXACTLY_ONCE;
    private static final long HOUR = 3_600;

    @RegisterExtension
    static final SharedStack<EdgeStack> STACK = EdgeStack.shared(stack -> {
        startEdge(stack, "east");
        startEdge(stack, "west");
    });

    private EdgeStack stack;
    private ScriptedPipeline pipeline;
    private Edge east;
    private Edge west;
    private MqttTestClient publisher;

    @BeforeEach
    void start() {
        stack = STACK.get();
        east = stack.startedEdge("east");
        west = stack.startedEdge("west");
        publisher = stack.client(west, "publisher");
        pipeline = stack.pipeline();
        pipeline.define(neighborhood(ZONE), "x");
    }

    private static Edge startEdge(EdgeStack stack, String id) {
        return stack.edge(id, b -> b.adoptAfter(Duration.ofSeconds(5)));
    }

    private static MqttTestClient resume(Edge edge, String id) {
        MqttTestClient client = MqttTestClient.create(edge.port(), id);
        assertThat(client.resumeSession(HOUR)).as("Session Present").isTrue();
        return client;
    }

    /** Creates an offline session with a neighborhood subscription. The topic filter is the client id. */
    private static void leaveSession(Edge edge, String id) {
        try (MqttTestClient client = MqttTestClient.create(edge.port(), id).startSession(HOUR)) {
            client.subscribe(id, QOS_2, "neighborhood", ZONE, "neighborhood-id", "here");
        }
    }

    private static List<String> numbers(int from, int end) {
        return IntStream.range(from, end).mapToObj(String::valueOf).toList();
    }

    private void publish(String topic, int qos, List<String> payloads) {
        payloads.stream()
                .map(payload -> publisher.publishAsync(topic, qos, payload, "x"))
                .toList()
                .forEach(ack -> assertThat(ack.join()).isEqualTo(Ack.SUCCESS));
    }

    @Test
    void shouldDeliverWhatWaitedOnceAndInOrderAndLeaveNothingBehind() {
        leaveSession(east, "car");
        publish("car", 2, numbers(0, 1_500));

        MqttTestClient moved = resume(west, "car");
        publish("car", 2, numbers(1_500, 1_600));

        await().until(() -> moved.payloads().contains("1599"));
        assertThat(moved.payloads()).isEqualTo(numbers(0, 1_600));
        assertThat(MqttPackets.propertyValues(moved.received().element(), "neighborhood-id"))
                .containsExactly("here");
        await().untilAsserted(() -> assertThat(pipeline.interests())
                .filteredOn(interest -> interest.topicFilter().value().equals("car"))
                .extracting(interest -> interest.edge().value())
                .containsExactly("west"));
        assertThat(stack.claims("car")).containsExactly("west");
        moved.endSession();
    }

    @Test
    void shouldSendAllRetainedMessagesOnceToAClientThatMovesInTheMiddle() throws Exception {
        numbers(0, 3_000).stream()
                .map(number -> publisher.publishAsync(
                        MqttPackets.message(stack.name("kept/") + number, QOS_1, number, "entity", "e" + number)
                                .extend()
                                .retain(true)
                                .build()))
                .toList()
                .forEach(ack -> assertThat(ack.join()).isEqualTo(Ack.SUCCESS));
        try (RawMqtt first = RawMqtt.withSession(east.port(), "reader")) {
            first.subscribe(new byte[0], stack.name("kept/#"), 1);
            assertThat(first.granted(1)).containsExactly(1);
            first.receiveQos1();
            publish(stack.name("kept/live"), 1, List.of("live"));

            MqttTestClient moved = resume(west, "reader");

            await().until(() -> moved.payloads().contains("live"));
            assertThat(moved.payloads()).hasSize(3_001).doesNotHaveDuplicates().endsWith("live");
            moved.endSession();
        }
    }

    /** The records are those of an edge that crashed after it had written the first of two retained messages. */
    @Test
    @OwnStack("writes the records of a crashed edge")
    void shouldFinishTheQos2PublicationsThatACrashedEdgeHasLeftInDoubt() throws Exception {
        long now = System.currentTimeMillis();
        byte[] key = "x".getBytes(StandardCharsets.UTF_8);
        Publication written = TestPublications.publication("doubt/1", "written", 2, "first")
                .setRetain(true)
                .build();
        stack.write(stack.topics.publications(), Partitions.partitionOf(key, 3), key, Framing.encode(written));
        List<ReceivedPublish> received = List.of(
                new ReceivedPublish(1, "written", false, "x", now, 0),
                new ReceivedPublish(2, "unwritten", false, "x", now, 0));
        StoredQueue queue = StoredOutbox.emptyAt(EdgeId.of("crashed"), 0);
        // The running edges adopt the session at once, so they must not see the claim without its cursor.
        stack.writeTogether(List.of(
                sessionRecord(SessionKey.CLAIM, new SessionClaim("crashed", null, false, null)),
                sessionRecord(
                        SessionKey.CURSOR, new SessionCursor(HOUR, null, "", true, received, null, queue, null))));

        try (RawMqtt back = RawMqtt.withSession(west.port(), "in doubt")) {
            assertThat(back.publishAgain(2, 1, "doubt/1", "x", "first")).isZero();
            assertThat(back.publishAgain(2, 2, "doubt/2", "x", "second")).isZero();
        }

        List<String> ids = new ArrayList<>();
        for (var record : stack.records(stack.topics.publications())) {
            ids.add(Framing.decode(record.value(), Publication.class).getPublicationId());
        }
        assertThat(ids).containsOnlyOnce("written", "unwritten");
        MqttTestClient later = stack.client(east, "later");
        later.subscribe("doubt/1", QOS_1);
        await().untilAsserted(() -> assertThat(later.payloads()).containsExactly("first"));
    }

    private ProducerRecord<byte[], byte[]> sessionRecord(String part, SpecificRecord value) {
        byte[] key = new SessionKey("in doubt", "run.1", part).bytes();
        return new ProducerRecord<>(stack.topics.sessions(), 0, key, Framing.encode(value));
    }

    @Test
    void shouldMoveQueuedMessagesWithoutEntity() {
        try (MqttTestClient client = MqttTestClient.create(east.port(), "plain").startSession(HOUR)) {
            client.subscribe("plain/b", QOS_1);
            client.subscribe("plain/a", QOS_1);
        }
        MqttTestClient atEast = stack.client(east, "at east");
        atEast.publish("plain/a", QOS_1, "waits");
        atEast.publish("plain/b", QOS_1, "follows");

        MqttTestClient moved = resume(west, "plain");
        publisher.publish("plain/a", QOS_1, "of west");

        await().untilAsserted(
                        () -> assertThat(moved.payloads()).containsExactlyInAnyOrder("waits", "follows", "of west"));
        moved.endSession();
    }

    @Test
    void shouldMoveTheSessionOfMqtt311() {
        stack.endSessionAfterTest(west.port(), "old");
        Mqtt3BlockingClient atEast = mqtt3(east);
        atEast.connectWith().cleanSession(false).send();
        atEast.subscribeWith().topicFilter("old").qos(QOS_1).send();
        atEast.disconnect();
        publish("old", 1, numbers(0, 200));
        Mqtt3BlockingClient atWest = mqtt3(west);
        List<String> received = new CopyOnWriteArrayList<>();
        atWest.toAsync()
                .publishes(
                        MqttGlobalPublishFilter.ALL,
                        message -> received.add(new String(message.getPayloadAsBytes(), StandardCharsets.UTF_8)));

        assertThat(atWest.connectWith().cleanSession(false).send().isSessionPresent())
                .isTrue();

        await().untilAsserted(() -> assertThat(received).isEqualTo(numbers(0, 200)));
        atWest.disconnect();
    }

    private static Mqtt3BlockingClient mqtt3(Edge edge) {
        return Mqtt3Client.builder()
                .identifier("old")
                .serverHost("127.0.0.1")
                .serverPort(edge.port())
                .buildBlocking();
    }

    @Test
    void shouldBeginAnewWithCleanStartOnAnotherEdge() {
        leaveSession(east, "anew");
        publish("anew", 1, List.of("of the old session"));

        MqttTestClient.create(west.port(), "anew").startSession(HOUR).disconnect();

        MqttTestClient back = resume(east, "anew");
        assertThat(east.subscriptions("anew")).isEmpty();
        back.subscribe("anew", QOS_1, "neighborhood", ZONE);
        publish("anew", 1, List.of("of the new one"));
        await().untilAsserted(() -> assertThat(back.payloads()).containsExactly("of the new one"));
        back.endSession();
    }

    @Test
    @OwnStack("adds an edge")
    void shouldAdoptTheSessionsOfAnEdgeThatStaysAway() {
        Edge leaves = startEdge(stack, "leaves");
        leaveSession(leaves, "orphan");
        leaves.close();
        publish("orphan", 1, numbers(0, 100));

        await().untilAsserted(
                        () -> assertThat(stack.claims("orphan")).singleElement().isNotEqualTo("leaves"));
        publish("orphan", 1, numbers(100, 200));

        MqttTestClient back = resume(east, "orphan");
        await().untilAsserted(() -> assertThat(back.payloads()).isEqualTo(numbers(0, 200)));
        assertThat(stack.count("hereabouts.edge.session.events", "event", "adopted"))
                .isPositive();
        back.endSession();
    }

    @Test
    @Tag("slow")
    void shouldKeepWhatIsForAnOfflineSessionWhileManyOtherPublicationsPass() {
        leaveSession(east, "offline");
        MqttTestClient awake = stack.client(east, "awake");
        awake.subscribe("offline", QOS_1, "neighborhood", ZONE);
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(stack.kafka.producer("replay"))) {
            MqttTestClient busy = MqttTestClient.connected(east.port(), "busy", message -> {});
            busy.subscribe("noise", MqttQos.AT_MOST_ONCE, "neighborhood", ZONE);
            int partition = Partitions.partitionOf(EntityId.of("x"), stack.topics.partitions());
            for (int i = 1; i <= 200_000; i++) {
                byte[] value = i % 200 == 0 ? publication("offline", i / 200 - 1) : publication("noise", i);
                var _ = producer.send(
                        new ProducerRecord<>(stack.topics.publications(), partition, new byte[] {'x'}, value));
            }
            await().atMost(Duration.ofMinutes(3)).until(() -> awake.received().size() == 1_000);
            busy.close();
        }

        MqttTestClient back = resume(west, "offline");

        await().atMost(Duration.ofMinutes(3))
                .untilAsserted(() -> assertThat(back.payloads()).isEqualTo(numbers(0, 1_000)));
        back.endSession();
    }

    private static byte[] publication(String topic, int number) {
        return Framing.encode(TestPublications.publication(topic, topic + number, 1, String.valueOf(number))
                .build());
    }
}
