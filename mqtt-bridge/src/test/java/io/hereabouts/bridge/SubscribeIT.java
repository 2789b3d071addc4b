package io.hereabouts.bridge;

import static com.hivemq.client.mqtt.mqtt5.message.unsubscribe.unsuback.Mqtt5UnsubAckReasonCode.NO_SUBSCRIPTIONS_EXISTED;
import static com.hivemq.client.mqtt.mqtt5.message.unsubscribe.unsuback.Mqtt5UnsubAckReasonCode.SUCCESS;
import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.datatypes.MqttTopicFilter;
import com.hivemq.client.mqtt.mqtt3.Mqtt3Client;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAck;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAckReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.unsubscribe.Mqtt5Unsubscribe;
import com.hivemq.client.mqtt.mqtt5.message.unsubscribe.unsuback.Mqtt5UnsubAck;
import io.hereabouts.bridge.ScriptedPipeline.Refusal;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.stack.SharedStack;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests when an edge answers a SUBSCRIBE or an UNSUBSCRIBE, and what it then keeps in Kafka. */
class SubscribeIT {

    private static final String ONE = descriptor("zone/1");
    private static final String TWO = descriptor("zone/2");
    private static final NeighborhoodId N1 = neighborhood(ONE);
    private static final NeighborhoodId N2 = neighborhood(TWO);
    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;
    private static final int PINGREQ = 0xC0;

    @RegisterExtension
    static final SharedStack<EdgeStack> STACK = EdgeStack.shared(stack -> {
        startEdge(stack, "e", Duration.ofMinutes(5));
        startEdge(stack, "impatient", Duration.ofSeconds(1));
    });

    private EdgeStack stack;
    private ScriptedPipeline pipeline;
    private Edge edge;
    private Edge impatient;
    private String topic;

    @BeforeEach
    void start() {
        stack = STACK.get();
        edge = stack.startedEdge("e");
        impatient = stack.startedEdge("impatient");
        topic = stack.name("t");
        pipeline = stack.pipeline();
        pipeline.reset();
        pipeline.define(N1, "a1", "a2", "a3", "a4", "both");
        pipeline.define(N2, "b1", "both");
    }

    private static void startEdge(EdgeStack stack, String id, Duration subscribeTimeout) {
        stack.edge(id, b -> b.set("edge.subscribe-timeout", subscribeTimeout).retry(Duration.ofMillis(300)));
    }

    private static Mqtt5SubAck refused(Runnable subscribe) {
        return catchThrowableOfType(Mqtt5SubAckException.class, subscribe::run).getMqttMessage();
    }

    private void awaitNothingLeft() {
        await().untilAsserted(() -> {
            assertThat(stack.table(stack.topics.interests())).isEmpty();
            assertThat(stack.subscriptions()).isEmpty();
        });
    }

    @Test
    void shouldSendSubackOnlyWhenEveryPartitionHasApplied() {
        pipeline.sendApplied = false;
        MqttTestClient client = stack.client(edge, "c");
        CompletableFuture<Mqtt5SubAck> suback =
                client.async().subscribe(MqttPackets.subscription(topic + "/#", QOS_1, "neighborhood", ONE));
        await().until(() -> pipeline.requests.size() >= 3);
        assertThat(suback).as("resolved, repeated, not applied").isNotDone();
        assertThat(stack.subscriptions()).isEmpty();
        pipeline.sendApplied = true;
        assertThat(suback.join().getReasonCodes()).containsExactly(Mqtt5SubAckReasonCode.GRANTED_QOS_1);
        assertThat(stack.subscriptions()).hasSize(1);
        client.publish(topic + "/x", QOS_1, "after suback", "entity", "a1");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("after suback"));
    }

    @Test
    void shouldRefuseWhatIsNotActiveInTimeAndLeaveNothing() {
        pipeline.silentFor.add(N1);
        MqttTestClient client = stack.client(impatient, "c");
        Mqtt5SubAck suback = refused(() -> client.subscribe(topic, QOS_1, "neighborhood", ONE));
        assertThat(suback.getReasonCodes()).containsExactly(Mqtt5SubAckReasonCode.QUOTA_EXCEEDED);
        assertThat(suback.getReasonString().orElseThrow().toString()).contains("the resolver has not answered");
        assertThat(client.isConnected()).isTrue();
        assertThat(stack.subscriptions()).isEmpty();
        awaitNothingLeft();
    }

    @Test
    void shouldAnswerAPingWhileASubscribeWaits() throws IOException {
        pipeline.sendApplied = false;
        stack.endSessionAfterTest(edge.port(), "c");
        try (RawMqtt client = RawMqtt.withSession(edge.port(), "c")) {
            client.subscribe(RawMqtt.userProperties(1, "neighborhood", ONE), topic, 1);
            await().until(() -> !pipeline.interests().isEmpty());

            client.send(PINGREQ, new byte[0]);

            assertThat(client.receiveSize()).as("the size of a PINGRESP").isEqualTo(2);
            pipeline.sendApplied = true;
            assertThat(client.granted(1)).containsExactly(1);
        }
    }

    /** An application sends this sequence of packets when its user moves the view of a map. */
    @Test
    void shouldServeSubscriptionsThatFollowAnUnsubscribeWithoutAWait() throws IOException {
        stack.endSessionAfterTest(edge.port(), "c");
        try (RawMqtt client = RawMqtt.withSession(edge.port(), "c")) {
            client.unsubscribeAndSubscribe("before", "neighborhood", Map.of(topic + "/1", ONE, topic + "/2", TWO));

            await().untilAsserted(() -> assertThat(edge.subscriptions("c")).hasSize(2));
        }
    }

    @Test
    void shouldLeaveNothingOfAClientThatGoesWhileItWaits() {
        pipeline.silentFor.add(N1);
        MqttTestClient client = stack.client(impatient, "c");
        CompletableFuture<Mqtt5SubAck> suback =
                client.async().subscribe(MqttPackets.subscription(topic, QOS_1, "neighborhood", ONE));
        await().until(() -> !pipeline.requests.isEmpty());
        client.disconnect();
        awaitNothingLeft();
        assertThat(suback).isCompletedExceptionally();
        pipeline.silentFor.clear();
        client.connect();
        assertThat(stack.subscriptions()).isEmpty();
    }

    @Test
    void shouldReplaceMakeBeforeBreakAndKeepTheOldOneWhenRefused() {
        MqttTestClient client = stack.client(edge, "c");
        client.subscribe(topic, QOS_1, "neighborhood", ONE, "neighborhood-id", "id");
        pipeline.refusals.put(N2, new Refusal(0x97, "busy"));
        Mqtt5SubAck suback =
                refused(() -> client.subscribe(topic, QOS_1, "neighborhood", TWO, "neighborhood-id", "id"));
        assertThat(suback.getReasonString().orElseThrow().toString()).contains("busy");
        client.publish(topic, QOS_1, "old", "entity", "a1");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("old"));

        pipeline.refusals.clear();
        client.subscribe(topic, QOS_1, "neighborhood", TWO, "neighborhood-id", "id");
        await().untilAsserted(() -> assertThat(pipeline.interests())
                .extracting(i -> i.neighborhood())
                .containsExactly(N2));
        client.publish(topic, QOS_1, "no more", "entity", "a1");
        client.publish(topic, QOS_1, "new", "entity", "b1");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("old", "new"));
        assertThat(stack.subscriptions()).hasSize(1);
    }

    @Test
    void shouldShareOneInterestAndReleaseItWithTheLastClient() {
        MqttTestClient first = stack.client(edge, "first");
        MqttTestClient second = stack.client(edge, "second");
        first.subscribe(topic, QOS_1, "neighborhood", ONE);
        second.subscribe(topic, QOS_1, "neighborhood", ONE);
        first.disconnect();
        await().untilAsserted(() -> assertThat(stack.subscriptions()).hasSize(1));
        assertThat(stack.table(stack.topics.interests())).hasSize(1);
        second.publish(topic, QOS_1, "x", "entity", "a1");
        await().untilAsserted(() -> assertThat(second.payloads()).containsExactly("x"));
        second.disconnect();
        awaitNothingLeft();
    }

    @Test
    void shouldHoldSeveralNeighborhoodsOnOneFilterAndUnsubscribeThemById() {
        MqttTestClient client = stack.client(edge, "c");
        client.subscribe(topic, MqttQos.AT_MOST_ONCE, "neighborhood", ONE, "neighborhood-id", "one");
        Mqtt5SubAck granted =
                client.subscribe(topic, MqttQos.EXACTLY_ONCE, "neighborhood", TWO, "neighborhood-id", "two");
        assertThat(granted.getReasonCodes()).containsExactly(Mqtt5SubAckReasonCode.GRANTED_QOS_2);
        client.publish(topic, QOS_1, "x", "entity", "both");
        await().untilAsserted(() -> assertThat(client.received()).hasSize(1));
        assertThat(propertyValues(client.received().peek(), "neighborhood-id")).containsExactlyInAnyOrder("one", "two");
        assertThat(client.received().peek().getQos()).as("the highest").isEqualTo(QOS_1);

        Mqtt5UnsubAck byId = client.blocking()
                .unsubscribe(Mqtt5Unsubscribe.builder()
                        .topicFilter(topic)
                        .addTopicFilter("other")
                        .userProperties(
                                MqttPackets.userProperties("neighborhood-id", "nobody", "neighborhood-id", "one"))
                        .build());
        assertThat(byId.getReasonCodes()).hasSize(2);
        assertThat(stack.subscriptions()).hasSize(1);
        await().untilAsserted(
                        () -> assertThat(stack.table(stack.topics.interests())).hasSize(1));
        client.publish(topic, QOS_1, "not this", "entity", "a1");
        client.publish(topic, QOS_1, "y", "entity", "both");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("x", "y"));

        client.subscribe(topic, QOS_1);
        client.blocking()
                .unsubscribe(Mqtt5Unsubscribe.builder().topicFilter(topic).build());
        assertThat(stack.subscriptions()).isEmpty();
        awaitNothingLeft();
    }

    @Test
    void shouldExecuteWhatAClientSendsWithoutWaitingForItsSuback() {
        pipeline.sendApplied = false;
        MqttTestClient client = stack.persistentClient(edge.port(), "c").startSession(60);
        var _ = client.subscribeAsync(topic, 1);
        await().until(() -> !pipeline.interests().isEmpty());
        var acknowledged = client.publishAsync(topic, 1, "own");
        await().until(() -> pipeline.requests.size() >= 3);
        assertThat(acknowledged).isNotDone();

        pipeline.sendApplied = true;

        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("own"));
    }

    @Test
    void shouldHonourNoLocal() {
        MqttTestClient client = stack.client(edge, "c");
        client.blocking()
                .subscribe(Mqtt5Subscribe.builder()
                        .addSubscription()
                        .topicFilter(topic)
                        .qos(QOS_1)
                        .noLocal(true)
                        .applySubscription()
                        .userProperties(MqttPackets.userProperties("neighborhood", ONE))
                        .build());
        client.publish(topic, QOS_1, "own", "entity", "a1");
        stack.client(edge, "d").publish(topic, QOS_1, "other's", "entity", "a1");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("other's"));
    }

    @Test
    void shouldHandNeighborhoodSubscribersNothingWithoutEntity() {
        MqttTestClient publisher = stack.client(edge, "p");
        publisher
                .blocking()
                .publish(MqttPackets.message(topic, QOS_1, "retained")
                        .extend()
                        .retain(true)
                        .build());
        MqttTestClient client = stack.client(edge, "c");
        client.subscribe(topic, QOS_1, "neighborhood", ONE);
        MqttTestClient withWill = MqttTestClient.create(edge.port(), "m");
        withWill.blocking()
                .connectWith()
                .willPublish(MqttPackets.message(topic, QOS_1, "will"))
                .send();
        withWill.blocking()
                .disconnectWith()
                .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                .send();
        publisher.publish(topic, QOS_1, "plain");
        publisher.publish(topic, QOS_1, "spatial", "entity", "a1");
        await().untilAsserted(() -> assertThat(client.payloads()).contains("spatial"));
        assertThat(client.payloads()).containsExactly("spatial");
    }

    @Test
    void shouldKeepANeighborhoodForAnOfflineSessionUntilItExpires() {
        try (MqttTestClient offline =
                MqttTestClient.create(edge.port(), "offline").startSession(600)) {
            offline.subscribe(topic, MqttQos.EXACTLY_ONCE, "neighborhood", ONE, "neighborhood-id", "here");
        }
        MqttTestClient publisher = stack.client(edge, "p");
        publisher.publish(topic, QOS_1, "at 1", "entity", "a1");
        publisher.publish(topic, MqttQos.EXACTLY_ONCE, "at 2", "entity", "a1");
        publisher.publish(topic, MqttQos.AT_MOST_ONCE, "at 0", "entity", "a1");
        await().until(() -> stack.count("hereabouts.edge.dropped", "reason", "offline", "qos", "0") == 1);

        try (MqttTestClient again = MqttTestClient.create(edge.port(), "offline")) {
            assertThat(again.resumeSession(1)).isTrue();
            await().untilAsserted(() -> assertThat(again.payloads()).containsExactlyInAnyOrder("at 1", "at 2"));
            assertThat(again.received())
                    .allSatisfy(message -> assertThat(propertyValues(message, "neighborhood-id"))
                            .containsExactly("here"));
        }
        awaitNothingLeft();
    }

    private enum End {
        BY_ITS_DISCONNECT,
        BY_A_CLEAN_START
    }

    @ParameterizedTest
    @EnumSource
    void shouldKnowASessionThatEndedJustBeforeItsClientCameBack(End end) {
        MqttTestClient offline = MqttTestClient.create(edge.port(), "offline");
        offline.startSession(60);
        offline.subscribe(topic, QOS_1, "neighborhood", ONE);
        assertThat(stack.subscriptions()).hasSize(1);
        offline.blocking()
                .disconnectWith()
                .sessionExpiryInterval(end == End.BY_ITS_DISCONNECT ? 0 : 60)
                .send();
        MqttTestClient again = MqttTestClient.create(edge.port(), "offline");
        assertThat(again.blocking()
                        .connectWith()
                        .cleanStart(end == End.BY_A_CLEAN_START)
                        .sessionExpiryInterval(60)
                        .send()
                        .isSessionPresent())
                .isFalse();
        awaitNothingLeft();
        again.endSession();
    }

    @Test
    void shouldRefuseAPlainSubscriptionThatNoRouterConfirms() {
        pipeline.sendApplied = false;
        var mqtt3 = Mqtt3Client.builder().serverPort(impatient.port()).buildBlocking();
        mqtt3.connect();
        var _ = mqtt3.toAsync().subscribeWith().topicFilter(topic).send();

        Mqtt5SubAck suback = refused(() -> stack.client(impatient, "c").subscribe(topic, QOS_1));

        assertThat(suback.getReasonCodes()).containsExactly(Mqtt5SubAckReasonCode.QUOTA_EXCEEDED);
        await("the MQTT 3 client is disconnected").until(() -> !mqtt3.getState().isConnected());
        awaitNothingLeft();
    }

    @Test
    void shouldSayForEachTopicFilterOfAnUnsubscribeWhetherItWasSubscribed() {
        MqttTestClient client = stack.client(edge, "c");
        List<String> plain = List.of("plain", "$share/g/t", "$SYS/#", "$hereabouts/neighborhoods/#");
        plain.forEach(filter -> client.subscribe(filter, QOS_1));
        client.subscribe(topic, QOS_1, "neighborhood", ONE, "neighborhood-id", "one");
        client.subscribe("u", QOS_1, "neighborhood", ONE, "neighborhood-id", "one");

        assertThat(unsubscribe(client, List.of(topic, "plain"), "neighborhood-id", "two")
                        .getReasonCodes())
                .containsExactly(NO_SUBSCRIPTIONS_EXISTED, NO_SUBSCRIPTIONS_EXISTED);
        Mqtt5UnsubAck misspelled = unsubscribe(client, List.of(topic, "plain"), "neighbourhood-id", "two");
        assertThat(misspelled.getReasonCodes()).containsExactly(NO_SUBSCRIPTIONS_EXISTED, NO_SUBSCRIPTIONS_EXISTED);
        assertThat(misspelled.getReasonString().orElseThrow().toString()).contains("expected neighborhood-id");
        assertThat(unsubscribe(client, List.of("other", topic), "neighborhood-id", "one")
                        .getReasonCodes())
                .containsExactly(NO_SUBSCRIPTIONS_EXISTED, SUCCESS);
        assertThat(unsubscribe(client, List.of("u", "u")).getReasonCodes())
                .containsExactly(SUCCESS, NO_SUBSCRIPTIONS_EXISTED);
        assertThat(unsubscribe(client, plain).getReasonCodes()).containsOnly(SUCCESS);
        assertThat(unsubscribe(client, plain).getReasonCodes()).containsOnly(NO_SUBSCRIPTIONS_EXISTED);
        awaitNothingLeft();
    }

    private static Mqtt5UnsubAck unsubscribe(MqttTestClient client, List<String> filters, String... properties) {
        return client.blocking()
                .unsubscribe(Mqtt5Unsubscribe.builder()
                        .addTopicFilters(filters.stream().map(MqttTopicFilter::of))
                        .userProperties(MqttPackets.userProperties(properties))
                        .build());
    }

    @Test
    void shouldAcceptLineBreaksAndTabsOnlyInTheUserPropertiesOfASubscribe() {
        MqttTestClient client = stack.client(edge, "c");

        client.subscribe(topic, QOS_1, "neighborhood", ONE.replace("[", "[\r\n\t") + "\n");
        client.publish(topic, QOS_1, "x", "entity", "a1");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("x"));

        List<Function<MqttTestClient, Future<?>>> malformed = List.of(
                c -> c.subscribeAsync(topic + "\n", 1),
                c -> c.async().subscribe(MqttPackets.subscription(topic, QOS_1, "neighborhood", ONE + "\u0007")),
                c -> c.publishAsync(MqttPackets.message(topic, QOS_1, "x", "k", "a\nb")));
        for (var send : malformed) {
            MqttTestClient refused = stack.client(edge, "refused");
            var _ = send.apply(refused);
            assertThat(refused.awaitDisconnect().getReasonCode()).isEqualTo(Mqtt5DisconnectReasonCode.MALFORMED_PACKET);
        }
    }
}
