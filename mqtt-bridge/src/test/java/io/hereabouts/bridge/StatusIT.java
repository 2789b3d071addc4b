package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscription;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAck;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAckReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.unsubscribe.Mqtt5Unsubscribe;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.stack.SharedStack;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that a client is notified of the status of its own neighborhoods, and not of those of other clients. */
class StatusIT {

    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;
    private static final String ALL = "$hereabouts/neighborhoods/#";
    private static final String HERE = "$hereabouts/neighborhoods/here";

    @RegisterExtension
    static final SharedStack<EdgeStack> STACK = EdgeStack.shared(stack -> stack.edge("e"));

    private EdgeStack stack;
    private ScriptedPipeline pipeline;
    private Edge edge;
    private String zone;
    private NeighborhoodId zoneId;

    @BeforeEach
    void start() {
        stack = STACK.get();
        edge = stack.startedEdge("e");
        zone = descriptor(stack.name("zone/1"));
        zoneId = neighborhood(zone);
        pipeline = stack.pipeline();
        pipeline.define(zoneId, "a1", "a2");
    }

    private void sendStatus(long worldVersion, int entities, List<String> missing) {
        pipeline.send(
                EdgeId.of("e"),
                zoneId.value(),
                Framing.encode(new NeighborhoodStatus(zoneId.value(), worldVersion, entities, missing, "", "", null)));
    }

    private void awaitStates(MqttTestClient client, String... states) {
        await().untilAsserted(() -> assertThat(client.payloads())
                .hasSize(states.length)
                .allSatisfy(json -> assertThat(json).startsWith("{\"neighborhood\":\"" + zoneId + "\"")));
        assertThat(client.payloads())
                .zipSatisfy(List.of(states), (json, state) -> assertThat(json).contains("\"state\":\"" + state + "\""));
        client.received().forEach(MqttPackets::assertDocumented);
    }

    @Test
    void shouldNotifyAtOnceAndOnEachChange() {
        MqttTestClient client = stack.client(edge, "c");
        client.blocking()
                .subscribe(Mqtt5Subscribe.builder()
                        .addSubscription()
                        .topicFilter("t/#")
                        .applySubscription()
                        .addSubscription()
                        .topicFilter(ALL)
                        .qos(QOS_1)
                        .applySubscription()
                        .userProperties(MqttPackets.userProperties("neighborhood", zone, "neighborhood-id", "here"))
                        .build());
        awaitStates(client, "resolved");

        sendStatus(8, 1, List.of("zone/1"));
        sendStatus(8, 1, List.of("zone/1"));
        sendStatus(9, 2, List.of());

        awaitStates(client, "resolved", "incomplete", "resolved");
        assertThat(client.received()).allSatisfy(publish -> {
            assertThat(publish.getTopic().toString()).isEqualTo(HERE);
            assertThat(publish.getQos()).isEqualTo(MqttQos.AT_MOST_ONCE);
            assertThat(propertyValues(publish, "neighborhood-id")).containsExactly("here");
            assertThat(publish.getContentType().orElseThrow().toString()).isEqualTo("application/json");
        });
    }

    @Test
    void shouldNotifyNobodyElse() {
        MqttTestClient other = stack.client(edge, "other");
        other.subscribe(ALL, QOS_1);
        other.subscribe("#", QOS_1);
        other.subscribe("+/neighborhoods/here", QOS_1);
        MqttTestClient plain = stack.client(edge, "plain");
        plain.subscribe("#", QOS_1);
        plain.subscribe("#", QOS_1, "neighborhood", zone, "neighborhood-id", "here");
        MqttTestClient client = stack.client(edge, "c");
        client.subscribe(HERE, MqttQos.AT_MOST_ONCE);
        client.subscribe("t", QOS_1, "neighborhood", zone, "neighborhood-id", "here");

        sendStatus(8, 1, List.of("zone/1"));
        awaitStates(client, "resolved", "incomplete");
        assertThat(client.received())
                .allSatisfy(publish -> assertThat(publish.getQos()).isEqualTo(MqttQos.AT_MOST_ONCE));

        client.publish("end", QOS_1, "end");
        await().untilAsserted(() -> {
            assertThat(other.payloads()).containsExactly("end");
            assertThat(plain.payloads()).containsExactly("end");
        });
    }

    @Test
    void shouldStopNotifyingAfterUnsubscribe() {
        MqttTestClient client = stack.client(edge, "c");
        client.subscribe(ALL, QOS_1);
        client.subscribe("#", QOS_1);
        client.subscribe("t", QOS_1, "neighborhood", zone, "neighborhood-id", "here");
        awaitStates(client, "resolved");

        MqttTestClient witness = stack.client(edge, "witness");
        witness.subscribe(ALL, QOS_1);
        witness.subscribe("t", QOS_1, "neighborhood", zone);
        client.blocking()
                .unsubscribe(Mqtt5Unsubscribe.builder().topicFilter(ALL).build());
        sendStatus(8, 1, List.of());
        awaitStates(witness, "resolved", "resolved");
        client.subscribe(HERE, QOS_1);

        awaitStates(client, "resolved", "resolved");
        assertThat(client.payloads().get(1)).contains("\"entities\":1");
    }

    @Test
    void shouldRefuseMoreTopicFiltersThanItComparesInTime() {
        MqttTestClient client = stack.client(edge, "c");
        Mqtt5Subscribe all = Mqtt5Subscribe.builder()
                .addSubscriptions(IntStream.rangeClosed(1, 100 + 1)
                        .mapToObj(i -> Mqtt5Subscription.builder()
                                .topicFilter("$hereabouts/neighborhoods/" + i)
                                .build())
                        .toList())
                .build();

        Mqtt5SubAck suback = catchThrowableOfType(
                        Mqtt5SubAckException.class, () -> client.blocking().subscribe(all))
                .getMqttMessage();

        assertThat(suback.getReasonCodes().subList(0, 100)).containsOnly(Mqtt5SubAckReasonCode.GRANTED_QOS_2);
        assertThat(suback.getReasonCodes().get(100)).isEqualTo(Mqtt5SubAckReasonCode.QUOTA_EXCEEDED);
        assertThat(suback.getReasonString().orElseThrow().toString()).contains("at most 100 topic filters");
    }

    @Test
    void shouldSendStatusesToAWildcardThatAlsoMatchesEvents() {
        MqttTestClient client = stack.client(edge, "c");
        client.subscribe("t", QOS_1, "neighborhood", zone);

        client.subscribe("$hereabouts/#", QOS_1);

        awaitStates(client, "resolved");
    }

    @Test
    void shouldRefuseWhatIsInternalAndShared() {
        MqttTestClient client = stack.client(edge, "c");
        for (String filter : List.of("$hereabouts/forget", "$hereabouts/n/#", "$share/g/" + ALL)) {
            assertThat(catchThrowableOfType(Mqtt5SubAckException.class, () -> client.subscribe(filter, QOS_1))
                            .getMqttMessage()
                            .getReasonCodes())
                    .containsExactly(Mqtt5SubAckReasonCode.TOPIC_FILTER_INVALID);
        }
    }

    @Test
    void shouldSendTheCurrentStatusToAClientThatReconnects() {
        MqttTestClient before = MqttTestClient.create(edge.port(), "c").startSession(60);
        before.subscribe(ALL, QOS_1);
        before.subscribe("t", QOS_1, "neighborhood", zone);
        before.disconnect();

        try (MqttTestClient after = MqttTestClient.create(edge.port(), "c")) {
            after.resumeSession(0);

            awaitStates(after, "resolved");
        }
    }
}
