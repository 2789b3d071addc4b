package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.stack.SharedStack;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the way of a message from its publisher through Kafka to the subscribers of one edge. */
class DeliveryIT {

    private static final String ZONE = descriptor("zone/1");
    private static final NeighborhoodId N = neighborhood(ZONE);
    private static final EdgeId E = EdgeId.of("e");
    private static final long OWNER = 1_000;
    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;

    @RegisterExtension
    static final SharedStack<EdgeStack> STACK = EdgeStack.shared(stack -> stack.edge("e"));

    private EdgeStack stack;
    private ScriptedPipeline pipeline;
    private Edge edge;
    private String topic;

    @BeforeEach
    void start() {
        stack = STACK.get();
        edge = stack.startedEdge("e");
        topic = stack.name("t");
        pipeline = stack.pipeline();
        pipeline.reset();
        pipeline.define(N, "x", "d/1");
        pipeline.owner = OWNER;
    }

    /** Returns the last records that Kafka has about the entity. */
    private List<ConsumerRecord<byte[], byte[]>> lastPublications(String entity, int count) {
        List<ConsumerRecord<byte[], byte[]>> all = stack.records(stack.topics.publications()).stream()
                .filter(record -> Arrays.equals(record.key(), entity.getBytes(StandardCharsets.UTF_8)))
                .toList();
        return all.subList(Math.max(0, all.size() - count), all.size());
    }

    @Test
    void shouldTakeASpatialPublicationToKafka() throws Exception {
        stack.client(edge, "car").publish("a/b", QOS_1, "x", "entity", "road/1", "k", "1", "k", "2");

        List<ConsumerRecord<byte[], byte[]>> records = lastPublications("road/1", 2);
        assertThat(records).hasSize(1);
        Publication publication = Framing.decode(records.get(0).value(), Publication.class);
        assertThat(publication.getTopic()).isEqualTo("a/b");
        assertThat(publication.getPublisher()).isEqualTo(stack.name("car"));
        assertThat(publication.getEdge()).isEqualTo("e");
        assertThat(publication.getQos()).isEqualTo(1);
        assertThat(publication.getMessageExpiryInterval()).isNull();
        assertThat(publication.getUserProperties())
                .extracting(p -> p.getName() + "=" + p.getValue())
                .containsExactly("k=1", "k=2");
    }

    @Test
    void shouldDeliverToTheNeighborhoodThatContainsTheEntityAndToPlainSubscribers() {
        MqttTestClient near = stack.client(edge, "near");
        MqttTestClient plain = stack.client(edge, "plain");
        near.subscribe("a/#", QOS_1, "neighborhood", ZONE, "neighborhood-id", "mine");
        plain.subscribe("a/+", QOS_1);
        assertThat(pipeline.interests()).contains(new Interest(N, TopicFilter.parse("a/#"), E));

        MqttTestClient publisher = stack.client(edge, "publisher");
        publisher.publish("a/b", QOS_1, "in", "entity", "d/1", "k", "v");
        publisher.publish("a/b", QOS_1, "out", "entity", "d/9");
        publisher.publish("c", QOS_1, "other topic", "entity", "d/1");
        publisher.publish("a/b", QOS_1, "no entity");
        publisher.publish("a/b", QOS_1, "last", "entity", "d/1");

        await().untilAsserted(
                        () -> assertThat(plain.payloads()).containsExactlyInAnyOrder("in", "out", "no entity", "last"));
        await().untilAsserted(() -> assertThat(near.payloads()).containsExactly("in", "last"));
        Mqtt5Publish in = near.received().element();
        assertThat(in.getTopic()).hasToString("a/b");
        assertThat(propertyValues(in, "entity")).containsExactly("d/1");
        assertThat(propertyValues(in, "neighborhood-id")).containsExactly("mine");
        assertThat(propertyValues(in, "publication-id")).hasSize(1);
        assertThat(propertyValues(in, "k")).containsExactly("v");
        assertThat(in.getUserProperties().asList()).hasSize(4);
    }

    /**
     * By MQTT 5.0 §4.7.2, a topic filter that begins with a wildcard does not match a topic name that begins with $.
     */
    @Test
    void shouldKeepTopicsThatBeginWithDollarFromWildcards() {
        MqttTestClient plain = stack.client(edge, "plain");
        MqttTestClient near = stack.client(edge, "near");
        MqttTestClient witness = stack.client(edge, "witness");
        plain.subscribe("#", QOS_1);
        near.subscribe("#", QOS_1, "neighborhood", ZONE);
        witness.subscribe("$SYS/#", QOS_1, "neighborhood", ZONE);
        pipeline.route = false;
        for (String name : List.of("$SYS/b", "a/b")) {
            write(TestPublications.publication(name, name, 1, name).build());
        }

        for (var record : lastPublications("x", 2)) {
            pipeline.deliver(
                    E, "x", record, OWNER, record.offset(), List.of(NeighborhoodId.EVERYWHERE.handle(), N.handle()));
        }

        await().untilAsserted(() -> {
            assertThat(plain.payloads()).containsExactly("a/b");
            assertThat(near.payloads()).containsExactly("a/b");
            assertThat(witness.payloads()).containsExactly("$SYS/b");
        });
    }

    /** Writes a publication about the entity {@code x} directly to Kafka. */
    private void write(Publication publication) {
        byte[] key = {'x'};
        int partition = Partitions.partitionOf(key, stack.topics.partitions());
        stack.write(stack.topics.publications(), partition, key, Framing.encode(publication));
    }

    @Test
    void shouldTakeTheTimeInKafkaOffTheExpiry() {
        MqttTestClient client = stack.client(edge, "c");
        client.subscribe(topic, QOS_1, "neighborhood", ZONE);
        pipeline.route = false;
        for (int seconds : List.of(1, 600)) {
            client.blocking()
                    .publish(MqttPackets.message(topic, QOS_1, seconds + " s", "entity", "x")
                            .extend()
                            .messageExpiryInterval(seconds)
                            .build());
        }
        List<ConsumerRecord<byte[], byte[]>> published = lastPublications("x", 2);
        await().until(() -> System.currentTimeMillis() > published.get(1).timestamp() + 2_000);

        published.forEach(record -> pipeline.deliver(E, "x", record, OWNER, record.offset(), List.of(N.handle())));

        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("600 s"));
        assertThat(client.received().element().getMessageExpiryInterval().orElseThrow())
                .isBetween(500L, 598L);
        assertThat(stack.count("hereabouts.edge.dropped", "reason", "expired")).isEqualTo(1);
    }

    @Test
    void shouldDropDuplicatesAndWhatAFencedOwnerSends() {
        MqttTestClient client = stack.client(edge, "c");
        client.subscribe(topic, QOS_1, "neighborhood", ZONE);
        pipeline.route = false;
        client.publish(topic, QOS_1, "one", "entity", "x");
        client.publish(topic, QOS_1, "two", "entity", "x");
        List<ConsumerRecord<byte[], byte[]>> published = lastPublications("x", 2);
        ConsumerRecord<byte[], byte[]> one = published.get(0);
        ConsumerRecord<byte[], byte[]> two = published.get(1);
        List<Long> matched = List.of(N.handle());

        pipeline.deliver(E, "x", one, OWNER, one.offset(), matched);
        pipeline.deliver(E, "x", one, OWNER, one.offset(), matched);
        pipeline.deliver(E, "x", two, OWNER - 1, two.offset(), List.of());
        pipeline.deliver(E, "x", two, OWNER, two.offset(), matched);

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
    void shouldSkipWhatIsInvalidInMqttAndContinue() {
        MqttTestClient client = stack.client(edge, "c");
        MqttTestClient other = stack.client(edge, "d");
        client.subscribe(topic + "/#", QOS_1, "neighborhood", ZONE);
        other.subscribe(topic + "/#", QOS_1, "neighborhood", ZONE);
        pipeline.send(E, "x", new byte[] {7});
        write(foreign(3, topic + "/a", null, "v"));
        write(foreign(1, topic + "/#", null, "v"));
        write(foreign(1, topic + "/a", "answers/+", "v"));
        write(foreign(1, topic + "/a", null, "\0"));
        write(foreign(1, topic + "/a", "answers", "v"));
        for (MqttTestClient each : List.of(client, other)) {
            await().untilAsserted(() -> assertThat(each.payloads()).containsExactly(topic + "/a answers v"));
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
        for (MqttQos granted : MqttQos.values()) {
            MqttTestClient client = stack.client(edge, "granted-" + granted.getCode());
            assertThat(client.subscribe(topic, granted, "neighborhood", ZONE).getReasonCodes())
                    .extracting(code -> code.getCode())
                    .containsExactly(granted.getCode());
            for (MqttQos published : MqttQos.values()) {
                client.publish(topic, published, "at " + published.getCode(), "entity", "x");
            }
            await().untilAsserted(
                            () -> assertThat(client.payloads()).containsExactlyInAnyOrder("at 0", "at 1", "at 2"));
            assertThat(client.received())
                    .allSatisfy(message -> assertThat(MqttPackets.payload(message))
                            .satisfies(payload -> assertThat(message.getQos().getCode())
                                    .isEqualTo(Math.min(granted.getCode(), payload.charAt(3) - '0'))));
            client.close();
        }
        await().untilAsserted(() -> {
            assertThat(stack.count("hereabouts.edge.published", "qos", "2")).isEqualTo(3);
            assertThat(stack.count("hereabouts.edge.delivered", "qos", "2")).isEqualTo(1);
        });
    }

    @Test
    void shouldHonourReceiveMaximumAndMaximumPacketSize() {
        MqttTestClient reader = MqttTestClient.builder(edge.port(), "reader")
                .manualAcknowledgement()
                .build();
        BlockingQueue<Mqtt5Publish> unacknowledged = reader.received();
        reader.async()
                .connectWith()
                .restrictions()
                .receiveMaximum(2)
                .maximumPacketSize(1_000)
                .applyRestrictions()
                .send()
                .join();
        reader.subscribe(topic, QOS_1, "neighborhood", ZONE);
        MqttTestClient publisher = stack.client(edge, "p");
        publisher.subscribe(topic, QOS_1);
        for (String payload : List.of("1", "2", "x".repeat(1_000), "3", "4", "5")) {
            publisher.publish(topic, QOS_1, payload, "entity", "x");
        }

        await("the edge has read all messages").until(() -> publisher.received().size() == 6);

        List<String> read = new ArrayList<>();
        while (read.size() < 5) {
            await().untilAsserted(() -> assertThat(unacknowledged).hasSize(Math.min(2, 5 - read.size())));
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
        MqttTestClient publisher = stack.client(edge, "p");
        byte[] receiveMaximumOf2 = {0x21, 0, 2};
        try (RawMqtt reader = new RawMqtt(edge.port())) {
            reader.connect(new byte[] {'r'}, "", "", receiveMaximumOf2);
            assertThat(reader.reason()).isZero();
            reader.subscribe(RawMqtt.userProperties(1, "neighborhood", ZONE), topic, 1);
            assertThat(reader.granted(1)).containsExactly(1);
            publisher.publish(topic, QOS_1, "withheld", "entity", "x");
            byte[] withheld = reader.receiveQos1();

            for (int i = 0; i < 20; i++) {
                publisher.publish(topic, QOS_1, "m" + i, "entity", "x");
            }

            for (int i = 0; i < 20; i++) {
                byte[] packetId = reader.receiveQos1();
                assertThat(packetId).isNotEqualTo(withheld);
                reader.acknowledge(packetId);
            }
        }
    }

    @Test
    void shouldCountWhatWasQueuedAndIsTooLargeForTheNextConnection() {
        try (MqttTestClient offline =
                MqttTestClient.create(edge.port(), "reader").startSession(600)) {
            offline.subscribe(topic, QOS_1);
        }
        MqttTestClient publisher = stack.client(edge, "p");
        MqttTestClient witness = stack.client(edge, "witness");
        witness.subscribe(topic, QOS_1);
        publisher.publish(topic, QOS_1, "x".repeat(1_000));
        publisher.publish(topic, QOS_1, "x".repeat(1_000), "entity", "x");
        publisher.publish(topic, QOS_1, "small", "entity", "x");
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

    @Test
    void shouldStripReservedPropertiesAndPassTheOthersInOrder() {
        MqttTestClient client = stack.client(edge, "c");
        client.subscribe(topic, QOS_1);
        List<String> properties = new ArrayList<>(List.of("k", "1", "k", "2"));
        for (String reserved :
                List.of("neighborhood-id", "geofence-id", "publication-id", "detect", "kafka-topic", "messages-lost")) {
            properties.addAll(List.of(reserved, "forged"));
        }
        properties.addAll(List.of("k", "1"));

        client.publish(topic, QOS_1, "plain", properties.toArray(String[]::new));
        properties.addAll(List.of("entity", "x"));
        client.publish(topic, QOS_1, "spatial", properties.toArray(String[]::new));

        await().untilAsserted(() -> assertThat(client.received()).hasSize(2));
        for (Mqtt5Publish publish : client.received()) {
            assertThat(propertyValues(publish, "k")).containsExactly("1", "2", "1");
            assertThat(publish.getUserProperties().asList())
                    .map(property -> property.getValue().toString())
                    .doesNotContain("forged");
        }
        assertThat(stack.count("hereabouts.edge.stripped")).isEqualTo(12);
    }

    @Test
    void shouldKeepTheOrderOfAnEntityThroughPipelinedPublishes() {
        MqttTestClient client = stack.client(edge, "c");
        client.subscribe(topic, QOS_1, "neighborhood", ZONE);
        List<String> expected = new ArrayList<>();
        List<CompletableFuture<?>> acks = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            expected.add("m" + i);
            acks.add(client.async().publish(MqttPackets.message(topic, QOS_1, "m" + i, "entity", "x")));
        }
        acks.forEach(CompletableFuture::join);
        await().untilAsserted(() -> assertThat(client.received()).hasSize(300));
        assertThat(client.payloads()).isEqualTo(expected);
    }
}
