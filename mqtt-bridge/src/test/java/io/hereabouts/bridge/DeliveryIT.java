package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.micrometer.core.instrument.Gauge;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class DeliveryIT {

    private static final String ZONE = descriptor("zone/1");
    private static final NeighborhoodId N = neighborhood(ZONE);
    private static final EdgeId E = EdgeId.of("e");
    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;

    private final EdgeStack stack = new EdgeStack();
    private final ScriptedPipeline pipeline = stack.pipeline();

    @AfterEach
    void close() {
        stack.close();
    }

    private Edge edge(int window, int queueMessages) {
        return edge(window, queueMessages, 256L << 20, false);
    }

    private Edge edge(int window, int queueMessages, long bufferBytes, boolean disconnectSlow) {
        return stack.edge("e", b -> b.set("edge.slow-clients", disconnectSlow ? "disconnect" : "drop")
                .retry(Duration.ofMillis(300))
                .window(window)
                .set("edge.queue-messages", queueMessages)
                .set("edge.buffer-bytes", bufferBytes));
    }

    @Test
    @Tag("slow")
    void shouldTakeTheTimeInKafkaOffTheExpiry() {
        pipeline.define(N, "x");
        MqttTestClient client = stack.client(edge(100, 1_000), "c");
        client.subscribe("t", QOS_1, "neighborhood", ZONE);
        pipeline.route = false;
        for (int seconds : List.of(1, 600)) {
            client.blocking()
                    .publish(MqttPackets.message("t", QOS_1, seconds + " s", "entity", "x")
                            .extend()
                            .messageExpiryInterval(seconds)
                            .build());
        }
        List<ConsumerRecord<byte[], byte[]>> published = stack.records(stack.topics.publications());
        await().until(() -> System.currentTimeMillis() > published.get(1).timestamp() + 2_000);

        published.forEach(record -> pipeline.deliver(E, "x", record, 1_000, record.offset(), List.of(N.handle())));

        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("600 s"));
        assertThat(client.received().element().getMessageExpiryInterval().orElseThrow())
                .isBetween(500L, 598L);
        assertThat(stack.count("hereabouts.edge.dropped", "reason", "expired")).isEqualTo(1);
    }

    @Test
    void shouldPauseOnlyTheFloodWhileDeliveriesLagAndLoseNothing() throws IOException {
        Edge edge = stack.edge("e");
        MqttTestClient subscriber = stack.client(edge, "subscriber");
        subscriber.subscribe("t", MqttQos.AT_MOST_ONCE);
        MqttTestClient sensor = stack.client(edge, "sensor");
        Gauge backlog = stack.registry.get("hereabouts.edge.backlog.bytes").gauge();
        Gauge paused = stack.registry.get("hereabouts.edge.publishers.paused").gauge();
        List<String> payloads =
                IntStream.range(0, 2_000).mapToObj(String::valueOf).toList();
        var released = new CompletableFuture<Void>();

        try (RawMqtt flood = new RawMqtt(edge.port(), "127.0.0.1")) {
            flood.connect(new byte[] {'f'}, "", "", new byte[0]);
            assertThat(flood.reason()).isZero();
            edge.loop.execute(released::join);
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
    void shouldDropDuplicatesAndWhatAFencedOwnerSends() {
        pipeline.define(N, "x");
        MqttTestClient client = stack.client(edge(100, 1_000), "c");
        client.subscribe("t", QOS_1, "neighborhood", ZONE);
        pipeline.route = false;
        client.publish("t", QOS_1, "one", "entity", "x");
        client.publish("t", QOS_1, "two", "entity", "x");
        List<ConsumerRecord<byte[], byte[]>> published = stack.records(stack.topics.publications());
        ConsumerRecord<byte[], byte[]> one = published.get(0);
        ConsumerRecord<byte[], byte[]> two = published.get(1);
        List<Long> matched = List.of(N.handle());

        pipeline.deliver(E, "x", one, 1_000, one.offset(), matched);
        pipeline.deliver(E, "x", one, 1_000, one.offset(), matched);
        pipeline.deliver(E, "x", two, 999, two.offset(), List.of());
        pipeline.deliver(E, "x", two, 1_000, two.offset(), matched);

        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("one", "two"));
        assertThat(stack.count("hereabouts.edge.duplicates")).isEqualTo(1);
        assertThat(stack.count("hereabouts.edge.ignored", "reason", "fenced_owner"))
                .isEqualTo(1);
    }

    /**
     * Any program with write access to Kafka can write an invalid record. Such a record must neither harm a client nor
     * block the records after it.
     */
    @Test
    void shouldSkipWhatIsInvalidInMqttAndContinue() throws Exception {
        pipeline.define(N, "x");
        Edge edge = edge(1, 1_000);
        MqttTestClient client = stack.client(edge, "c");
        MqttTestClient other = stack.client(edge, "d");
        client.subscribe("t/#", QOS_1, "neighborhood", ZONE);
        other.subscribe("t/#", QOS_1, "neighborhood", ZONE);
        pipeline.send(E, "x", new byte[] {7});
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(stack.kafka.producer("foreign"))) {
            for (Publication foreign : List.of(
                    foreign(3, "t/a", null, "v"),
                    foreign(1, "t/#", null, "v"),
                    foreign(1, "t/a", "answers/+", "v"),
                    foreign(1, "t/a", null, "\0"),
                    foreign(1, "t/a", "answers", "v"))) {
                producer.send(new ProducerRecord<>(
                                stack.topics.publications(), 0, new byte[] {'x'}, Framing.encode(foreign)))
                        .get();
            }
        }
        for (MqttTestClient each : List.of(client, other)) {
            await().untilAsserted(() -> assertThat(each.payloads()).containsExactly("t/a answers v"));
            assertThat(each.disconnectCause()).isEmpty();
        }
        assertThat(stack.count("hereabouts.edge.ignored", "reason", "undecodable"))
                .isEqualTo(5);
    }

    private static Publication foreign(int qos, String topic, @Nullable String responseTopic, String property) {
        return TestPublications.publication(topic, "id", qos, topic + " " + responseTopic + " " + property)
                .setPublisher("foreign")
                .setResponseTopic(responseTopic)
                .setUserProperties(List.of(new UserProperty("k", property)))
                .build();
    }

    @Test
    void shouldDeliverAtTheLowerOfBothQualitiesOfService() {
        pipeline.define(N, "x");
        Edge edge = stack.edge("e");
        for (MqttQos granted : MqttQos.values()) {
            MqttTestClient client = stack.client(edge, "granted-" + granted.getCode());
            assertThat(client.subscribe("t", granted, "neighborhood", ZONE).getReasonCodes())
                    .extracting(code -> code.getCode())
                    .containsExactly(granted.getCode());
            for (MqttQos published : MqttQos.values()) {
                client.publish("t", published, "at " + published.getCode(), "entity", "x");
            }
            await().untilAsserted(
                            () -> assertThat(client.payloads()).containsExactlyInAnyOrder("at 0", "at 1", "at 2"));
            assertThat(client.received()).allSatisfy(message -> assertThat(MqttPackets.payload(message))
                    .satisfies(payload -> assertThat(message.getQos().getCode())
                            .isEqualTo(Math.min(granted.getCode(), payload.charAt(3) - '0'))));
            client.close();
        }
        await().untilAsserted(() -> {
            assertThat(stack.count("hereabouts.edge.published", "qos", "2")).isEqualTo(3);
            assertThat(stack.count("hereabouts.edge.delivered", "qos", "2")).isEqualTo(1);
        });
    }

    /** Returns a client that acknowledges messages only when the test does so explicitly. */
    private static MqttTestClient reader(Edge edge, String id) {
        return MqttTestClient.builder(edge.port(), id).manualAcknowledgement().build();
    }

    @Test
    void shouldHonourReceiveMaximumAndMaximumPacketSize() {
        pipeline.define(N, "x");
        Edge edge = edge(100, 1_000);
        MqttTestClient reader = reader(edge, "reader");
        BlockingQueue<Mqtt5Publish> unacknowledged = reader.received();
        reader.async()
                .connectWith()
                .restrictions()
                .receiveMaximum(2)
                .maximumPacketSize(1_000)
                .applyRestrictions()
                .send()
                .join();
        reader.subscribe("t", QOS_1, "neighborhood", ZONE);
        MqttTestClient publisher = stack.client(edge, "p");
        for (String payload : List.of("1", "2", "x".repeat(1_000), "3", "4", "5")) {
            publisher.publish("t", QOS_1, payload, "entity", "x");
        }

        List<String> read = new ArrayList<>();
        while (read.size() < 5) {
            await().during(Duration.ofMillis(500))
                    .untilAsserted(() -> assertThat(unacknowledged).hasSizeBetween(1, 2));
            read.add(MqttPackets.payload(unacknowledged.element()));
            unacknowledged.remove().acknowledge();
        }
        assertThat(read).containsExactly("1", "2", "3", "4", "5");
        assertThat(stack.count("hereabouts.edge.dropped", "reason", "packet_too_large"))
                .isEqualTo(1);
        reader.disconnect();
    }

    @Test
    void shouldGoOnSendingWhileOnePubackIsWithheld() throws IOException {
        pipeline.define(N, "x");
        Edge edge = stack.edge("e");
        MqttTestClient publisher = stack.client(edge, "p");
        byte[] receiveMaximumOf2 = {0x21, 0, 2};
        try (RawMqtt reader = new RawMqtt(edge.port(), "127.0.0.1")) {
            reader.connect(new byte[] {'r'}, "", "", receiveMaximumOf2);
            assertThat(reader.reason()).isZero();
            reader.subscribe(RawMqtt.userProperties(1, "neighborhood", ZONE), "t", 1);
            assertThat(reader.granted(1)).containsExactly(1);
            publisher.publish("t", QOS_1, "withheld", "entity", "x");
            byte[] withheld = reader.receiveQos1();

            for (int i = 0; i < 20; i++) {
                publisher.publish("t", QOS_1, "m" + i, "entity", "x");
            }

            for (int i = 0; i < 20; i++) {
                byte[] packetId = reader.receiveQos1();
                assertThat(packetId).isNotEqualTo(withheld);
                reader.acknowledge(packetId);
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldQueueABurstOfPlainMessages() {
        Edge edge = stack.edge("e");
        offlineSubscriber(edge);

        publishPlain(stack.client(edge, "p"), 5_000);

        try (MqttTestClient reader = MqttTestClient.create(edge.port(), "reader")) {
            reader.resumeSession(0);
            await().untilAsserted(() -> assertThat(reader.received().size()).isEqualTo(5_000));
        }
    }

    @Test
    void shouldCountAndLogTheDropsOfAFullQueueAndTellTheClient() {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        Logger logger = (Logger) LoggerFactory.getLogger("io.hereabouts.bridge.delivery");
        logger.addAppender(log);
        try {
            Edge edge = stack.edge("e", b -> b.set("edge.queue-messages", 10));
            offlineSubscriber(edge);

            publishPlain(stack.client(edge, "p"), 100);

            await().untilAsserted(() -> assertThat(
                            stack.count("hereabouts.edge.dropped", "reason", "client_queue_full", "qos", "1"))
                    .isEqualTo(90));
            assertThat(log.list).singleElement().asString().contains("WARN", "reader", "queue is full");
            try (MqttTestClient reader = MqttTestClient.create(edge.port(), "reader")) {
                reader.resumeSession(0);
                await().until(() -> reader.received().size() == 10);
                assertThat(reader.received())
                        .flatMap(each -> propertyValues(each, "messages-lost"))
                        .containsExactly("90");
            }
        } finally {
            logger.detachAppender(log);
        }
    }

    @Test
    void shouldCountWhatWasQueuedAndIsTooLargeForTheNextConnection() {
        pipeline.define(N, "x");
        Edge edge = stack.edge("e");
        offlineSubscriber(edge);
        await().until(() -> !pipeline.interests().isEmpty());
        MqttTestClient publisher = stack.client(edge, "p");
        MqttTestClient witness = stack.client(edge, "witness");
        witness.subscribe("t", QOS_1);
        publisher.publish("t", QOS_1, "x".repeat(1_000));
        publisher.publish("t", QOS_1, "x".repeat(1_000), "entity", "x");
        publisher.publish("t", QOS_1, "small", "entity", "x");
        await().until(() -> witness.received().size() == 3);

        try (MqttTestClient reader = MqttTestClient.create(edge.port(), "reader")) {
            reader.blocking()
                    .connectWith()
                    .cleanStart(false)
                    .restrictions()
                    .maximumPacketSize(500)
                    .applyRestrictions()
                    .send();

            await().untilAsserted(() -> assertThat(reader.payloads()).containsExactly("small"));
            await().untilAsserted(() -> assertThat(stack.count("hereabouts.edge.dropped", "reason", "packet_too_large"))
                    .isEqualTo(2));
            assertThat(stack.count("hereabouts.edge.dropped")).isEqualTo(2);
        }
    }

    private static void offlineSubscriber(Edge edge) {
        try (MqttTestClient reader =
                MqttTestClient.create(edge.port(), "reader").startSession(600)) {
            reader.subscribe("t", QOS_1);
        }
    }

    private static void publishPlain(MqttTestClient publisher, int count) {
        IntStream.range(0, count)
                .mapToObj(i -> publisher.publishAsync("t", 1, "m" + i))
                .toList()
                .forEach(CompletableFuture::join);
    }

    @Test
    @Tag("slow")
    void shouldBoundTheBufferOfASlowConsumerAndCountTheDrops() {
        pipeline.define(N, "x");
        Edge edge = edge(10, 50);
        MqttTestClient reader = reader(edge, "reader");
        BlockingQueue<Mqtt5Publish> unacknowledged = reader.received();
        reader.connect();
        reader.subscribe("t", QOS_1, "neighborhood", ZONE);
        MqttTestClient publisher = stack.client(edge, "p");
        List<CompletableFuture<?>> acks = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            acks.add(publisher.async().publish(MqttPackets.message("t", QOS_1, "m" + i, "entity", "x")));
        }
        acks.forEach(CompletableFuture::join);
        await().until(() -> stack.count("hereabouts.edge.dropped", "reason", "client_queue_full", "qos", "1") > 0);
        assertThat(unacknowledged).as("the window").hasSize(10);

        await().untilAsserted(() -> {
            while (!unacknowledged.isEmpty()) {
                unacknowledged.remove().acknowledge();
            }
            assertThat(stack.count("hereabouts.edge.delivered", "qos", "1")
                            + stack.count("hereabouts.edge.dropped", "qos", "1"))
                    .isEqualTo(200);
        });
        assertThat(stack.count("hereabouts.edge.delivered", "qos", "1")).isGreaterThan(10);
        reader.disconnect();
    }

    @Test
    @Tag("slow")
    void shouldBoundTheBuffersOfAllSlowConsumersAndServeTheOthers() throws Exception {
        pipeline.define(N, "x");
        Edge edge = edge(10, 1_000, 20_000, false);
        List<MqttTestClient> stalled = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            MqttTestClient reader = reader(edge, "stalled-" + i);
            stalled.add(reader);
            reader.connect();
            reader.subscribe("t", QOS_1, "neighborhood", ZONE);
        }
        MqttTestClient client = stack.client(edge, "reads");
        client.subscribe("t", QOS_1, "neighborhood", ZONE);
        for (int i = 0; i < 120; i++) {
            client.publish("t", i % 2 == 0 ? QOS_1 : MqttQos.AT_MOST_ONCE, "m" + i, "entity", "x");
            Mqtt5Publish read = client.received().poll(10, TimeUnit.SECONDS);
            assertThat(read).isNotNull().extracting(MqttPackets::payload).isEqualTo("m" + i);
        }
        assertThat(stack.count("hereabouts.edge.dropped", "reason", "client_queue_full"))
                .isPositive();
        assertThat(stack.registry.get("hereabouts.edge.pending.bytes").gauge().value())
                .isLessThan(2 * 20_000);
        stalled.forEach(reader -> reader.disconnect());
    }

    @Test
    @Tag("slow")
    void shouldDisconnectASlowConsumerIfConfiguredAndKeepItsSession() {
        pipeline.define(N, "x");
        Edge edge = edge(10, 50, 1 << 20, true);
        MqttTestClient reader = reader(edge, "reader");
        reader.startSession(60);
        reader.subscribe("t", QOS_1, "neighborhood", ZONE);
        MqttTestClient publisher = stack.client(edge, "p");
        for (int i = 0; i < 200; i++) {
            publisher.publish("t", QOS_1, "m" + i, "entity", "x");
        }

        assertThat(reader.awaitDisconnect().getReasonCode()).isEqualTo(Mqtt5DisconnectReasonCode.QUOTA_EXCEEDED);
        assertThat(stack.count("hereabouts.edge.refused", "packet", "connection", "reason", "slow"))
                .isEqualTo(1);
        assertThat(publisher.isConnected()).isTrue();
        MqttTestClient again = MqttTestClient.create(edge.port(), "reader");
        assertThat(again.resumeSession(0)).isTrue();
        await().untilAsserted(() -> assertThat(again.payloads()).contains("m0", "m9"));
        again.disconnect();
    }

    @Test
    @Tag("slow")
    void shouldKeepTwoEdgesOfOneJvmApart() {
        pipeline.define(N, "x");
        Edge first = stack.edge("first");
        Edge second = stack.edge("second");
        MqttTestClient at1 = stack.client(first, "one");
        MqttTestClient at2 = stack.client(second, "two");
        at1.subscribe("t", QOS_1, "neighborhood", ZONE);
        at2.subscribe("t", QOS_1, "neighborhood", ZONE);
        at2.publish("t", QOS_1, "both", "entity", "x");
        await().untilAsserted(() -> assertThat(at1.payloads()).containsExactly("both"));
        await().untilAsserted(() -> assertThat(at2.payloads()).containsExactly("both"));
        at2.close();
        second.close();
        assertThat(stack.table(stack.topics.edges())).containsOnlyKeys("first");
        at1.publish("t", QOS_1, "alone", "entity", "x");
        await().untilAsserted(() -> assertThat(at1.payloads()).containsExactly("both", "alone"));
        at1.blocking().unsubscribeWith().topicFilter("t").send();
        at1.subscribe("t", QOS_1, "neighborhood", ZONE);
    }

    @Test
    void shouldStripReservedPropertiesAndPassTheOthersInOrder() {
        MqttTestClient client = stack.client(stack.edge("e"), "c");
        client.subscribe("t", QOS_1);
        await().until(() -> pipeline.interests().size() == 1);
        String[] forged = {
            "k",
            "1",
            "neighborhood-id",
            "forged",
            "publication-id",
            "forged",
            "k",
            "2",
            "kafka-topic",
            "audit",
            "k",
            "1"
        };
        client.publish("t", QOS_1, "plain", forged);
        List<String> spatial = new ArrayList<>(List.of(forged));
        spatial.addAll(List.of("entity", "x"));
        client.publish("t", QOS_1, "spatial", spatial.toArray(String[]::new));
        await().untilAsserted(() -> assertThat(client.received()).hasSize(2));
        for (Mqtt5Publish publish : client.received()) {
            assertThat(propertyValues(publish, "k")).containsExactly("1", "2", "1");
            assertThat(propertyValues(publish, "neighborhood-id")).isEmpty();
            assertThat(propertyValues(publish, "publication-id")).doesNotContain("forged");
            assertThat(propertyValues(publish, "kafka-topic")).isEmpty();
        }
        assertThat(stack.count("hereabouts.edge.stripped")).isEqualTo(6);
    }

    @Test
    void shouldKeepTheOrderOfAnEntityThroughPipelinedPublishes() {
        pipeline.define(N, "x");
        Edge edge = edge(1_000, 1_000);
        MqttTestClient client = stack.client(edge, "c");
        client.subscribe("t", QOS_1, "neighborhood", ZONE);
        List<String> expected = new ArrayList<>();
        List<CompletableFuture<?>> acks = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            expected.add("m" + i);
            acks.add(client.async().publish(MqttPackets.message("t", QOS_1, "m" + i, "entity", "x")));
        }
        acks.forEach(CompletableFuture::join);
        await().untilAsserted(() -> assertThat(client.received()).hasSize(300));
        assertThat(client.payloads()).isEqualTo(expected);
    }
}
