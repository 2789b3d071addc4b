package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubRecException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;
import com.hivemq.client.mqtt.mqtt5.message.connect.connack.Mqtt5ConnAck;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.puback.Mqtt5PubAck;
import com.hivemq.client.mqtt.mqtt5.message.publish.pubrec.Mqtt5PubRec;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscription;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAck;
import io.hereabouts.bridge.ScriptedPipeline.Refusal;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.stack.SharedStack;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that each refusal of a packet has a reason code and a reason string, and leaves no state behind. */
class RefusalsIT {

    private static final String UNKNOWN_REFERENCE = descriptor("zone/unknown");

    @RegisterExtension
    static final SharedStack<EdgeStack> STACK = EdgeStack.shared(RefusalsIT::startStrictEdge);

    private EdgeStack stack;
    private Edge edge;

    private static void startStrictEdge(EdgeStack stack) {
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(stack.kafka.producer("world"))) {
            producer.send(new ProducerRecord<>(
                            stack.topics.entities(),
                            "known".getBytes(java.nio.charset.StandardCharsets.UTF_8),
                            Framing.encode(new Entity(1L, List.of("detector"), null, List.of(), List.of(), ""))))
                    .get();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
        ScriptedPipeline pipeline = stack.pipeline();
        pipeline.refusals.put(
                neighborhood(UNKNOWN_REFERENCE),
                new Refusal(0x83, "$.stages[0].references[0]: no entity zone/unknown"));
        stack.edge(
                "strict",
                b -> b.set("edge.strict-entities", true)
                        .window(100)
                        .set("edge.queue-messages", 100)
                        .set("edge.queue-bytes", 1 << 20)
                        .set("edge.buffer-bytes", 1 << 20)
                        .set("edge.retained-bytes", 0));
    }

    @BeforeEach
    void start() {
        stack = STACK.get();
        edge = stack.startedEdge("strict");
    }

    static Stream<Arguments> subscribes() {
        String good = descriptor("zone/1");
        String near = "{\"stages\":[{\"references\":[\"z\"],\"categories\":[\"c\"],\"where\":"
                + "{\"relation\":\"dwithin\",\"distance\":%s}}]}";
        return Stream.of(
                Arguments.of("malformed JSON", "a", 0x83, "malformed JSON", new String[] {"neighborhood", "{"}),
                Arguments.of("unknown relation", "a", 0x83, "$.stages[0].where", new String[] {
                    "neighborhood", good.replace("\"categories\"", "\"where\":{\"relation\":\"beside\"},\"categories\"")
                }),
                Arguments.of("distance -1", "a", 0x83, "distance", new String[] {"neighborhood", near.formatted("-1")}),
                Arguments.of("distance NaN", "a", 0x83, "$", new String[] {"neighborhood", near.formatted("NaN")}),
                Arguments.of("stage cycle", "a", 0x83, "$.stages[0].from", new String[] {
                    "neighborhood", "{\"stages\":[{\"from\":[0],\"categories\":[\"c\"]}]}"
                }),
                Arguments.of("empty categories", "a", 0x83, "categories", new String[] {
                    "neighborhood", "{\"stages\":[{\"references\":[\"z\"],\"categories\":[]}]}"
                }),
                Arguments.of("too large", "a", 0x83, "the limit is 32768", new String[] {
                    "neighborhood", good + " ".repeat(60_000)
                }),
                Arguments.of("second neighborhood", "a", 0x83, "found 2", new String[] {
                    "neighborhood", good, "neighborhood", good
                }),
                Arguments.of(
                        "id without neighborhood", "a", 0x83, "given without", new String[] {"neighborhood-id", "x"}),
                Arguments.of("misspelled name", "a", 0x83, "neighbourhood, expected neighborhood", new String[] {
                    "neighbourhood", good
                }),
                Arguments.of("second id", "a", 0x83, "found 2", new String[] {
                    "neighborhood", good, "neighborhood-id", "x", "neighborhood-id", "y"
                }),
                Arguments.of(
                        "too many levels",
                        "a" + "/+".repeat(TopicFilter.MAX_LEVELS),
                        0x8F,
                        "901 levels, the limit is 900",
                        new String[0]),
                Arguments.of(
                        "too many levels with neighborhood",
                        "a" + "/a".repeat(10_000),
                        0x8F,
                        "10001 levels, the limit is 900",
                        new String[] {"neighborhood", good}),
                Arguments.of("reserved topic", "$hereabouts/n/x/a", 0x8F, "internal", new String[0]),
                Arguments.of("topic of field edges", "$hereabouts/uplink", 0x8F, "internal", new String[0]),
                Arguments.of("shared reserved topic", "$share/g/$hereabouts/forget", 0x8F, "internal", new String[0]),
                Arguments.of("unknown reference", "a", 0x83, "no entity zone/unknown", new String[] {
                    "neighborhood", UNKNOWN_REFERENCE
                }));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("subscribes")
    void shouldRefuseSubscribe(String name, String filter, int code, String reason, String[] properties) {
        MqttTestClient client = stack.client(edge, "subscriber");
        Map<String, String> interests = stack.table(stack.topics.interests());

        Mqtt5SubAck suback = catchThrowableOfType(
                        Mqtt5SubAckException.class, () -> client.subscribe(filter, MqttQos.AT_LEAST_ONCE, properties))
                .getMqttMessage();

        assertThat(suback.getReasonCodes().get(0).getCode()).isEqualTo(code);
        assertThat(suback.getReasonString().orElseThrow().toString()).contains(reason);
        assertThat(client.isConnected()).isTrue();
        assertThat(edge.subscriptions(stack.name("subscriber"))).isEmpty();
        await().untilAsserted(() -> {
            assertThat(stack.table(stack.topics.interests())).isEqualTo(interests);
            assertThat(stack.subscriptions()).isEmpty();
        });
    }

    /** The reasons of all topic filters must fit into one reason string. */
    @Test
    void shouldAnswerASubscribeOfManyFiltersThatAreAllRefused() {
        MqttTestClient client = stack.client(edge, "many");
        List<Mqtt5Subscription> filters = IntStream.range(0, 1_000)
                .mapToObj(i -> Mqtt5Subscription.builder().topicFilter("m/" + i).build())
                .toList();
        Mqtt5Subscribe subscribe = Mqtt5Subscribe.builder()
                .addSubscriptions(filters)
                .userProperties()
                .add("neighborhood", descriptor("zone/1").replace("{", "{\"" + "k".repeat(200) + "\":1,"))
                .applyUserProperties()
                .build();

        Mqtt5SubAck suback = catchThrowableOfType(
                        Mqtt5SubAckException.class, () -> client.blocking().subscribe(subscribe))
                .getMqttMessage();

        assertThat(suback.getReasonCodes()).hasSize(1_000).allMatch(code -> code.getCode() == 0x83);
    }

    static Stream<Arguments> publishes() {
        return Stream.of(
                Arguments.of(
                        "second entity", 0x83, "found 2", new String[] {"entity", "known", "entity", "known"}, "x"),
                Arguments.of("empty entity", 0x83, "empty", new String[] {"entity", ""}, "x"),
                Arguments.of("unknown entity", 0x83, "no entity other", new String[] {"entity", "other"}, "x"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("publishes")
    void shouldRefusePublishAndStayConnected(
            String name, int code, String reason, String[] properties, String payload) {
        MqttTestClient client = stack.client(edge, "publisher");
        int before = stack.records(stack.topics.publications()).size();
        Mqtt5PubAck puback = catchThrowableOfType(
                        Mqtt5PubAckException.class,
                        () -> client.publish("a", MqttQos.AT_LEAST_ONCE, payload, properties))
                .getMqttMessage();
        assertThat(puback.getReasonCode().getCode()).isEqualTo(code);
        assertThat(puback.getReasonString().orElseThrow().toString()).contains(reason);
        Mqtt5PubRec pubrec = catchThrowableOfType(
                        Mqtt5PubRecException.class,
                        () -> client.publish("a", MqttQos.EXACTLY_ONCE, payload, properties))
                .getMqttMessage();
        assertThat(pubrec.getReasonCode().getCode()).isEqualTo(code);
        assertThat(pubrec.getReasonString().orElseThrow().toString()).contains(reason);
        client.publish("a", MqttQos.AT_MOST_ONCE, payload, properties);
        client.publish("a", MqttQos.AT_LEAST_ONCE, "still here", "entity", "known");
        assertThat(stack.records(stack.topics.publications())).hasSize(before + 1);
    }

    private static Mqtt5Publish retained(MqttQos qos, String payload) {
        return MqttPackets.message("a", qos, payload, "entity", "known")
                .extend()
                .retain(true)
                .build();
    }

    @Test
    void shouldRefuseToRetainWithoutMemoryButClear() {
        MqttTestClient client = stack.client(edge, "publisher");
        int before = stack.records(stack.topics.publications()).size();
        Mqtt5PubAck puback = catchThrowableOfType(
                        Mqtt5PubAckException.class,
                        () -> client.blocking().publish(retained(MqttQos.AT_LEAST_ONCE, "x")))
                .getMqttMessage();
        assertThat(puback.getReasonCode().getCode()).isEqualTo(0x97);
        assertThat(puback.getReasonString().orElseThrow().toString()).contains("edge.retained-bytes");
        assertThat(puback.getUserProperties().asList())
                .map(property -> property.getName() + "=" + property.getValue())
                .containsExactly("retained-full=true");
        client.blocking().publish(retained(MqttQos.AT_MOST_ONCE, "x"));
        client.blocking().publish(retained(MqttQos.AT_LEAST_ONCE, ""));
        assertThat(stack.records(stack.topics.publications())).hasSize(before + 1);
        assertThat(stack.count("hereabouts.edge.dropped", "reason", "refused", "qos", "0"))
                .isEqualTo(1);
        assertThat(stack.count("hereabouts.edge.refused", "packet", "publish", "reason", "retained_full"))
                .isGreaterThanOrEqualTo(2);

        Mqtt5Publish plain = MqttPackets.message("plain", MqttQos.AT_LEAST_ONCE, "x");
        client.blocking().publish(plain);
        Mqtt5PubAck without = catchThrowableOfType(
                        Mqtt5PubAckException.class,
                        () -> client.blocking()
                                .publish(plain.extend().retain(true).build()))
                .getMqttMessage();
        assertThat(without.getReasonCode().getCode()).as("without entity").isEqualTo(0x97);
        assertThat(without.getReasonString().orElseThrow().toString()).contains("edge.retained-bytes");
    }

    static Stream<Arguments> wills() {
        return Stream.of(
                Arguments.of("will_second_entity", 0x83, "expected one, found 2", "a", "x", false, new String[] {
                    "entity", "known", "entity", "known"
                }),
                Arguments.of("will_bad_entity", 0x83, "entity", "a", "x", false, new String[] {"entity", ""}),
                Arguments.of(
                        "will_unknown_entity", 0x83, "no entity other", "a", "x", false, new String[] {"entity", "other"
                        }),
                Arguments.of("will_retained_full", 0x97, "edge.retained-bytes", "a", "x", true, new String[] {
                    "entity", "known"
                }),
                Arguments.of("will_dollar_topic", 0x90, "'$'", "$a", "x", false, new String[] {"entity", "known"}),
                Arguments.of(
                        "will_dollar_topic", 0x90, "'$'", "$hereabouts/neighborhoods/here", "x", false, new String[0]));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("wills")
    void shouldRefuseAWillThatWouldBeRefusedAsAPublish(
            String counted,
            int code,
            String reason,
            String topic,
            String payload,
            boolean retain,
            String[] properties) {
        MqttTestClient client = MqttTestClient.create(edge.port(), "mourner");
        Mqtt5ConnAckException refused = catchThrowableOfType(
                Mqtt5ConnAckException.class,
                () -> client.blocking()
                        .connectWith()
                        .willPublish(MqttPackets.message(topic, MqttQos.AT_LEAST_ONCE, payload, properties)
                                .extend()
                                .retain(retain)
                                .build())
                        .send());
        assertThat(refused.getMqttMessage().getReasonCode().getCode()).isEqualTo(code);
        assertThat(refused.getMqttMessage().getReasonString().orElseThrow().toString())
                .contains("will")
                .contains(reason);
        assertThat(stack.count("hereabouts.edge.refused", "packet", "connect", "reason", counted))
                .isEqualTo(1);
        assertThat(stack.wills()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"upgrade-qos, True, true", "upgrade-qos, 0, false", "event-time, true, always"})
    void shouldRefuseAnUnknownValueInAConnectAndNameAValidOne(String name, String wrong, String right) {
        try (MqttTestClient client = MqttTestClient.create(edge.port(), "options")) {
            Function<String, Mqtt5ConnAck> connect = value -> client.blocking()
                    .connectWith()
                    .userProperties(MqttPackets.userProperties(name, value))
                    .send();

            Mqtt5ConnAck refusal = catchThrowableOfType(Mqtt5ConnAckException.class, () -> connect.apply(wrong))
                    .getMqttMessage();

            assertThat(refusal.getReasonCode().getCode()).isEqualTo(0x83);
            assertThat(refusal.getReasonString().orElseThrow().toString()).contains(name, right);
            assertThat(connect.apply(right).getReasonCode().getCode()).isZero();
        }
    }

    @Test
    void shouldRefuseAPublishToATopicThatBeginsWithDollar() {
        MqttTestClient client = stack.client(edge, "dollar");

        assertThat(client.publishAsync("$hereabouts/neighborhoods/here", 1, "forged")
                        .join())
                .isEqualTo(new Ack(0x90, "clients cannot publish to topics that begin with '$'"));
        assertThat(stack.count("hereabouts.edge.refused", "packet", "publish", "reason", "dollar_topic"))
                .isEqualTo(1);
    }

    @Test
    void shouldAcceptAPacketIdAgainInANewSession() throws Exception {
        int before = stack.records(stack.topics.publications()).size();
        stack.endSessionAfterTest(edge.port(), "anew");
        byte[] sessionExpiry = {0x11, 0, 0, 0, 60};
        List<Integer> answers = new ArrayList<>();
        for (int session = 0; session < 3; session++) {
            try (RawMqtt client = new RawMqtt(edge.port())) {
                client.connect("anew".getBytes(StandardCharsets.UTF_8), "", "", sessionExpiry);
                assertThat(client.reason()).isZero();
                answers.add(client.publishQos2(1, "a", "known", "session " + session));
                // The client disconnects without sending a PUBREL.
            }
        }
        long pubrecs = answers.stream().filter(code -> code == 0).count();
        assertThat(stack.records(stack.topics.publications()))
                .as("PUBRECs %s: success (0) for what is in Kafka only", answers)
                .hasSize(before + (int) pubrecs);
        assertThat(pubrecs).as("PUBRECs %s, it goes on", answers).isGreaterThanOrEqualTo(2);
    }

    static Stream<Arguments> refusedQos2() {
        return Stream.of(Arguments.of("a", "other", "x", 0x83), Arguments.of("$hereabouts/n/x", "known", "x", 0x90));
    }

    @ParameterizedTest(name = "{0} about {1}")
    @MethodSource("refusedQos2")
    void shouldForgetThePacketIdOfARefusedQos2(String topic, String entity, String payload, int code) throws Exception {
        int before = stack.records(stack.topics.publications()).size();
        List<Integer> answers = new ArrayList<>();
        stack.endSessionAfterTest(edge.port(), "in session");
        for (int attempt = 0; attempt < 3; attempt++) {
            answers.add(
                    attempt < 2
                            ? RawMqtt.inSession(edge.port(), attempt == 0, topic, entity, payload)
                            : RawMqtt.inSession(edge.port(), false, "a", "known", "another"));
        }
        assertThat(answers).containsExactly(code, code, 0);
        assertThat(stack.records(stack.topics.publications())).hasSize(before + 1);
    }
}
