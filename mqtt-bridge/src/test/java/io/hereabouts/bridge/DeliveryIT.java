package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static io.hereabouts.bridge.EdgeStack.property;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.hivemq.client.mqtt.MqttClient;
import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5DisconnectException;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.bridge.EdgeStack.Client;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.record.Framing;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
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

    private Edge edge(int window, long pendingBytes) {
        return edge(window, pendingBytes, EdgeConfig.Limits.DEFAULT.backpressureBytes(), false);
    }

    private Edge edge(int window, long pendingBytes, long backpressureBytes, boolean disconnectSlow) {
        EdgeConfig.Limits d = EdgeConfig.Limits.DEFAULT;
        return stack.edge("e", b -> b.disconnectSlow(disconnectSlow)
                .limits(new EdgeConfig.Limits(
                        d.publishTimeout(),
                        d.subscribeTimeout(),
                        Duration.ofMillis(300),
                        d.heartbeat(),
                        d.compare(),
                        window,
                        d.queue(),
                        pendingBytes,
                        backpressureBytes,
                        d.qos0Bytes(),
                        d.maxPayloadBytes(),
                        4 << 20,
                        d.receiveMaximum(),
                        d.plainQueue(),
                        d.retainedBytes())));
    }

    @Test
    void shouldTakeTheTimeInKafkaOffTheExpiry() {
        pipeline.define(N, "x");
        Client client = stack.client(edge(100, 1 << 20), "c");
        client.subscribe("t", QOS_1, "neighborhood", ZONE);
        pipeline.route = false;
        for (int seconds : List.of(1, 600)) {
            client.mqtt.publish(Client.message("t", QOS_1, seconds + " s", "entity", "x")
                    .extend()
                    .messageExpiryInterval(seconds)
                    .build());
        }
        List<ConsumerRecord<byte[], byte[]>> published = stack.records(stack.topics.publications());
        await().until(() -> System.currentTimeMillis() > published.get(1).timestamp() + 2_000);

        published.forEach(record -> pipeline.deliver(E, "x", record, 1_000, record.offset(), List.of(N.handle())));

        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("600 s"));
        assertThat(client.received.element().getMessageExpiryInterval().orElseThrow())
                .isBetween(500L, 598L);
        assertThat(stack.count("hereabouts.edge.dropped", "reason", "expired")).isEqualTo(1);
    }

    @Test
    void shouldDropRepeatsAndWhatADeposedOwnerSends() {
        pipeline.define(N, "x");
        Client client = stack.client(edge(100, 1 << 20), "c");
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
        assertThat(stack.count("hereabouts.edge.repeats")).isEqualTo(1);
        assertThat(stack.count("hereabouts.edge.ignored", "reason", "deposed_owner"))
                .isEqualTo(1);
    }

    /** Whoever may write to Kafka may write anything: no client is to suffer from it, nor what comes behind. */
    @Test
    void shouldLeaveOutWhatMqttCannotSayAndGoOn() throws Exception {
        pipeline.define(N, "x");
        Edge edge = edge(1, 1 << 20);
        Client client = stack.client(edge, "c");
        Client other = stack.client(edge, "d");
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
        for (Client each : List.of(client, other)) {
            await().untilAsserted(() -> assertThat(each.payloads()).containsExactly("t/a answers v"));
            assertThat(each.disconnectCause).isNull();
        }
        assertThat(stack.count("hereabouts.edge.ignored", "reason", "undecodable"))
                .isEqualTo(1);
        assertThat(stack.count("hereabouts.edge.dropped", "reason", "not_subscribed"))
                .isEqualTo(8);
    }

    private static Publication foreign(int qos, String topic, @Nullable String responseTopic, String property) {
        return new Publication(
                topic,
                "id",
                "foreign",
                "",
                qos,
                false,
                0L,
                null,
                null,
                null,
                responseTopic,
                null,
                List.of(new UserProperty("k", property)),
                ByteBuffer.wrap((topic + " " + responseTopic + " " + property).getBytes(StandardCharsets.UTF_8)));
    }

    @ParameterizedTest(name = "in HiveMQ''s pipeline: {0}")
    @ValueSource(booleans = {true, false})
    void shouldDeliverAtTheLowerOfBothQualitiesOfService(boolean inPipeline) {
        pipeline.define(N, "x");
        Edge edge = stack.edge("e", b -> b.deliverInPipeline(inPipeline));
        for (MqttQos granted : MqttQos.values()) {
            Client client = stack.client(edge, "granted-" + granted.getCode());
            assertThat(client.subscribe("t", granted, "neighborhood", ZONE).getReasonCodes())
                    .extracting(code -> code.getCode())
                    .containsExactly(granted.getCode());
            for (MqttQos published : MqttQos.values()) {
                client.publish("t", published, "at " + published.getCode(), "entity", "x");
            }
            await().untilAsserted(
                            () -> assertThat(client.payloads()).containsExactlyInAnyOrder("at 0", "at 1", "at 2"));
            assertThat(client.received).allSatisfy(message -> assertThat(EdgeStack.payload(message))
                    .satisfies(payload -> assertThat(message.getQos().getCode())
                            .isEqualTo(Math.min(granted.getCode(), payload.charAt(3) - '0'))));
            client.close();
        }
        await().untilAsserted(() -> {
            assertThat(stack.count("hereabouts.edge.published", "qos", "2")).isEqualTo(3);
            assertThat(stack.count("hereabouts.edge.delivered", "qos", "2")).isEqualTo(1);
        });
    }

    /** One that acknowledges nothing of itself. */
    private static Mqtt5AsyncClient reader(Edge edge, String id, List<Mqtt5Publish> unacknowledged) {
        Mqtt5AsyncClient reader = MqttClient.builder()
                .useMqttVersion5()
                .identifier(id)
                .serverHost("localhost")
                .serverPort(edge.port())
                .buildAsync();
        reader.publishes(MqttGlobalPublishFilter.ALL, unacknowledged::add, Runnable::run, true);
        return reader;
    }

    @Test
    void shouldSendNoMoreAtATimeAndNoLargerPacketThanTheClientTakes() {
        pipeline.define(N, "x");
        Edge edge = edge(100, 1 << 20);
        List<Mqtt5Publish> unacknowledged = new CopyOnWriteArrayList<>();
        Mqtt5AsyncClient reader = reader(edge, "reader", unacknowledged);
        reader.connectWith()
                .restrictions()
                .receiveMaximum(2)
                .maximumPacketSize(1_000)
                .applyRestrictions()
                .send()
                .join();
        reader.subscribe(Client.subscribeMessage("t", QOS_1, "neighborhood", ZONE))
                .join();
        Client publisher = stack.client(edge, "p");
        for (String payload : List.of("1", "2", "x".repeat(1_000), "3", "4", "5")) {
            publisher.publish("t", QOS_1, payload, "entity", "x");
        }

        List<String> read = new ArrayList<>();
        while (read.size() < 5) {
            await().during(Duration.ofMillis(500))
                    .untilAsserted(() -> assertThat(unacknowledged).hasSizeBetween(1, 2));
            read.add(EdgeStack.payload(unacknowledged.get(0)));
            unacknowledged.remove(0).acknowledge();
        }
        assertThat(read).containsExactly("1", "2", "3", "4", "5");
        assertThat(stack.count("hereabouts.edge.dropped", "reason", "packet_too_large"))
                .isEqualTo(1);
        reader.disconnect().join();
    }

    @Test
    void shouldBoundWhatAReaderThatStallsHasPendingAndCountTheRest() {
        pipeline.define(N, "x");
        Edge edge = edge(10, 20_000);
        List<Mqtt5Publish> unacknowledged = new CopyOnWriteArrayList<>();
        Mqtt5AsyncClient reader = reader(edge, "reader", unacknowledged);
        reader.connect().join();
        reader.subscribe(Client.subscribeMessage("t", QOS_1, "neighborhood", ZONE))
                .join();
        Client publisher = stack.client(edge, "p");
        List<CompletableFuture<?>> acks = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            acks.add(publisher.async.publish(Client.message("t", QOS_1, "m" + i, "entity", "x")));
        }
        acks.forEach(CompletableFuture::join);
        await().until(() -> stack.count("hereabouts.edge.dropped", "reason", "client_queue_full", "qos", "1") > 0);
        assertThat(unacknowledged).as("HiveMQ sends no further batch").hasSizeBetween(1, 10);

        await().untilAsserted(() -> {
            while (!unacknowledged.isEmpty()) {
                unacknowledged.remove(0).acknowledge();
            }
            assertThat(stack.count("hereabouts.edge.delivered", "qos", "1")
                            + stack.count("hereabouts.edge.dropped", "qos", "1"))
                    .isEqualTo(200);
        });
        assertThat(stack.count("hereabouts.edge.delivered", "qos", "1")).isGreaterThan(10);
        reader.disconnect().join();
    }

    @Test
    void shouldBoundWhatWaitsForAllThatStallAndServeTheOthers() throws Exception {
        pipeline.define(N, "x");
        Edge edge = edge(10, 1 << 20, 40_000, false);
        List<Mqtt5AsyncClient> stalled = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            Mqtt5AsyncClient reader = reader(edge, "stalled-" + i, new CopyOnWriteArrayList<>());
            stalled.add(reader);
            reader.connect().join();
            reader.subscribe(Client.subscribeMessage("t", QOS_1, "neighborhood", ZONE))
                    .join();
        }
        Client client = stack.client(edge, "reads");
        client.subscribe("t", QOS_1, "neighborhood", ZONE);
        for (int i = 0; i < 120; i++) {
            client.publish("t", i % 2 == 0 ? QOS_1 : MqttQos.AT_MOST_ONCE, "m" + i, "entity", "x");
            Mqtt5Publish read = client.received.poll(10, TimeUnit.SECONDS);
            assertThat(read).isNotNull().extracting(EdgeStack::payload).isEqualTo("m" + i);
        }
        // 50 of each QoS are more than HiveMQ has of a client, and 256 bytes the least that one takes
        double waiting = 2 * 4 * 50 - stack.count("hereabouts.edge.dropped", "reason", "client_queue_full");
        assertThat(waiting * 256).isLessThan(40_000);
        stalled.forEach(reader -> reader.disconnect().join());
    }

    @Test
    void shouldDisconnectAReaderThatStallsIfToldToAndKeepItsSession() {
        pipeline.define(N, "x");
        Edge edge = edge(10, 20_000, 1 << 20, true);
        AtomicReference<Throwable> end = new AtomicReference<>();
        Mqtt5AsyncClient reader = MqttClient.builder()
                .useMqttVersion5()
                .identifier("reader")
                .serverHost("localhost")
                .serverPort(edge.port())
                .addDisconnectedListener(context -> end.set(context.getCause()))
                .buildAsync();
        List<Mqtt5Publish> received = new CopyOnWriteArrayList<>();
        reader.publishes(MqttGlobalPublishFilter.ALL, received::add, Runnable::run, true);
        reader.connectWith().sessionExpiryInterval(60).send().join();
        reader.subscribe(Client.subscribeMessage("t", QOS_1, "neighborhood", ZONE))
                .join();
        Client publisher = stack.client(edge, "p");
        for (int i = 0; i < 200; i++) {
            publisher.publish("t", QOS_1, "m" + i, "entity", "x");
        }

        await().untilAsserted(() -> assertThat(end.get())
                .isInstanceOfSatisfying(Mqtt5DisconnectException.class, e -> assertThat(
                                e.getMqttMessage().getReasonCode())
                        .isEqualTo(Mqtt5DisconnectReasonCode.QUOTA_EXCEEDED)));
        assertThat(stack.count("hereabouts.edge.refused", "packet", "connection", "reason", "slow"))
                .isEqualTo(1);
        assertThat(publisher.mqtt.getState().isConnected()).isTrue();
        Client again = new Client(edge, "reader");
        assertThat(again.mqtt.connectWith().cleanStart(false).send().isSessionPresent())
                .isTrue();
        await().untilAsserted(() -> assertThat(again.payloads()).contains("m0", "m9"));
        again.mqtt.disconnect();
    }

    @Test
    void shouldKeepTwoEdgesOfOneJvmApart() {
        pipeline.define(N, "x");
        Edge first = stack.edge("first");
        Edge second = stack.edge("second");
        Client at1 = stack.client(first, "one");
        Client at2 = stack.client(second, "two");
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
        at1.mqtt.unsubscribeWith().topicFilter("t").send();
        at1.subscribe("t", QOS_1, "neighborhood", ZONE);
    }

    @ParameterizedTest(name = "in HiveMQ''s pipeline: {0}")
    @ValueSource(booleans = {true, false})
    void shouldStripReservedPropertiesAndPassTheOthersInOrder(boolean inPipeline) {
        Client client = stack.client(stack.edge("e", b -> b.deliverInPipeline(inPipeline)), "c");
        client.subscribe("t", QOS_1);
        await().until(() -> pipeline.interests().size() == 1);
        String[] forged = {
            "k", "1", "neighborhood-id", "forged", "publication-id", "forged", "$hereabouts", "1;1", "k", "2", "k", "1"
        };
        client.publish("t", QOS_1, "plain", forged);
        List<String> spatial = new ArrayList<>(List.of(forged));
        spatial.addAll(List.of("entity", "x"));
        client.publish("t", QOS_1, "spatial", spatial.toArray(String[]::new));
        await().untilAsserted(() -> assertThat(client.received).hasSize(2));
        for (Mqtt5Publish publish : client.received) {
            assertThat(property(publish, "k")).containsExactly("1", "2", "1");
            assertThat(property(publish, "neighborhood-id")).isEmpty();
            assertThat(property(publish, "publication-id")).doesNotContain("forged");
            assertThat(property(publish, "$hereabouts")).isEmpty();
        }
        assertThat(stack.count("hereabouts.edge.stripped")).isEqualTo(6);
    }

    /** Which the session of a client costs that was refused once; RefusalsIT has what is so in the pipeline. */
    @Test
    void shouldAcknowledgeNothingThatIsSwallowedWithoutThePipeline() throws Exception {
        Edge edge = stack.edge("e", b -> b.deliverInPipeline(false));
        assertThat(RawMqtt.inSession(edge, true, "t", "", "refused")).isEqualTo(-1);
        assertThat(RawMqtt.inSession(edge, false, "t", "x", "swallowed")).isEqualTo(-1);
        assertThat(RawMqtt.inSession(edge, false, "t", "x", "taken")).isZero();
    }

    @Test
    void shouldFindTheWayIntoThePipelineOfThisHivemq() {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger("io.hereabouts.bridge.hivemq");
        log.start();
        logger.addAppender(log);
        try {
            stack.client(edge(100, 1 << 20), "c").subscribe("t", QOS_1);
        } finally {
            logger.detachAppender(log);
        }
        assertThat(log.list)
                .extracting(ILoggingEvent::getLoggerName)
                .as("who says that only interceptors are left")
                .doesNotContain("io.hereabouts.bridge.hivemq.Gates");
    }

    @Test
    void shouldKeepTheOrderOfAnEntityThroughPipelinedPublishes() {
        pipeline.define(N, "x");
        Edge edge = edge(1_000, 1 << 20);
        Client client = stack.client(edge, "c");
        client.subscribe("t", QOS_1, "neighborhood", ZONE);
        List<String> expected = new ArrayList<>();
        List<CompletableFuture<?>> acks = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            expected.add("m" + i);
            acks.add(client.async.publish(Client.message("t", QOS_1, "m" + i, "entity", "x")));
        }
        acks.forEach(CompletableFuture::join);
        await().untilAsserted(() -> assertThat(client.received).hasSize(300));
        assertThat(client.payloads()).isEqualTo(expected);
    }
}
