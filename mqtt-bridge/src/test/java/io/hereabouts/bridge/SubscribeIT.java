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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SubscribeIT {

    private static final String ONE = descriptor("zone/1");
    private static final String TWO = descriptor("zone/2");
    private static final NeighborhoodId N1 = neighborhood(ONE);
    private static final NeighborhoodId N2 = neighborhood(TWO);
    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;

    private final EdgeStack stack = new EdgeStack();
    private final ScriptedPipeline pipeline = stack.pipeline();

    @BeforeEach
    void define() {
        pipeline.define(N1, "a1", "a2", "a3", "a4", "both");
        pipeline.define(N2, "b1", "both");
    }

    @AfterEach
    void close() {
        stack.close();
    }

    private Edge edge(Duration subscribeTimeout) {
        return stack.edge(
                "e", b -> b.set("edge.subscribe-timeout", subscribeTimeout).retry(Duration.ofMillis(300)));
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
        MqttTestClient client = stack.client(edge(Duration.ofSeconds(60)), "c");
        CompletableFuture<Mqtt5SubAck> suback =
                client.async().subscribe(MqttPackets.subscription("t/#", QOS_1, "neighborhood", ONE));
        await().until(() -> pipeline.requests.size() >= 3);
        assertThat(suback).as("resolved, repeated, not applied").isNotDone();
        assertThat(stack.subscriptions()).isEmpty();
        pipeline.sendApplied = true;
        assertThat(suback.join().getReasonCodes()).containsExactly(Mqtt5SubAckReasonCode.GRANTED_QOS_1);
        assertThat(stack.subscriptions()).hasSize(1);
        client.publish("t/x", QOS_1, "after suback", "entity", "a1");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("after suback"));
    }

    @Test
    @Tag("slow")
    void shouldRefuseWhatIsNotActiveInTimeAndLeaveNothing() {
        pipeline.silentFor.add(N1);
        MqttTestClient client = stack.client(edge(Duration.ofSeconds(1)), "c");
        Mqtt5SubAck suback = refused(() -> client.subscribe("t", QOS_1, "neighborhood", ONE));
        assertThat(suback.getReasonCodes()).containsExactly(Mqtt5SubAckReasonCode.QUOTA_EXCEEDED);
        assertThat(suback.getReasonString().orElseThrow().toString()).contains("the resolver has not answered");
        assertThat(client.isConnected()).isTrue();
        assertThat(stack.subscriptions()).isEmpty();
        awaitNothingLeft();
    }

    @Test
    @Tag("slow")
    void shouldNotLetTheKeepAliveRunOutWhileItWaits() {
        pipeline.silentFor.add(N1);
        MqttTestClient client =
                MqttTestClient.create(edge(Duration.ofSeconds(4)).port(), "c");
        client.blocking().connectWith().keepAlive(2).send();
        Mqtt5SubAck suback = refused(() -> client.subscribe("t", QOS_1, "neighborhood", ONE));
        assertThat(suback.getReasonString().orElseThrow().toString()).contains("after 4000 ms");
        assertThat(client.isConnected()).isTrue();
        client.close();
    }

    @Test
    @Tag("slow")
    void shouldLeaveNothingOfAClientThatGoesWhileItWaits() {
        pipeline.silentFor.add(N1);
        MqttTestClient client = stack.client(edge(Duration.ofSeconds(3)), "c");
        CompletableFuture<Mqtt5SubAck> suback =
                client.async().subscribe(MqttPackets.subscription("t", QOS_1, "neighborhood", ONE));
        await().until(() -> !pipeline.interests().isEmpty());
        client.disconnect();
        awaitNothingLeft();
        assertThat(suback).isCompletedExceptionally();
        pipeline.silentFor.clear();
        client.connect();
        assertThat(stack.subscriptions()).isEmpty();
    }

    @Test
    void shouldReplaceMakeBeforeBreakAndKeepTheOldOneWhenRefused() {
        MqttTestClient client = stack.client(edge(Duration.ofSeconds(60)), "c");
        client.subscribe("t", QOS_1, "neighborhood", ONE, "neighborhood-id", "id");
        pipeline.refusals.put(N2, new Refusal(0x97, "busy"));
        Mqtt5SubAck suback = refused(() -> client.subscribe("t", QOS_1, "neighborhood", TWO, "neighborhood-id", "id"));
        assertThat(suback.getReasonString().orElseThrow().toString()).contains("busy");
        client.publish("t", QOS_1, "old", "entity", "a1");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("old"));

        pipeline.refusals.clear();
        client.subscribe("t", QOS_1, "neighborhood", TWO, "neighborhood-id", "id");
        await().untilAsserted(() -> assertThat(pipeline.interests())
                .extracting(i -> i.neighborhood())
                .containsExactly(N2));
        client.publish("t", QOS_1, "no more", "entity", "a1");
        client.publish("t", QOS_1, "new", "entity", "b1");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("old", "new"));
        assertThat(stack.subscriptions()).hasSize(1);
    }

    @Test
    void shouldShareOneInterestAndReleaseItWithTheLastClient() {
        Edge edge = edge(Duration.ofSeconds(60));
        MqttTestClient first = stack.client(edge, "first");
        MqttTestClient second = stack.client(edge, "second");
        first.subscribe("t", QOS_1, "neighborhood", ONE);
        int requests = pipeline.requests.size();
        second.subscribe("t", QOS_1, "neighborhood", ONE);
        assertThat(pipeline.requests).hasSize(requests);
        first.disconnect();
        await().untilAsserted(() -> assertThat(stack.subscriptions()).hasSize(1));
        assertThat(stack.table(stack.topics.interests())).hasSize(1);
        second.publish("t", QOS_1, "x", "entity", "a1");
        await().untilAsserted(() -> assertThat(second.payloads()).containsExactly("x"));
        second.disconnect();
        awaitNothingLeft();
    }

    @Test
    void shouldHoldSeveralNeighborhoodsOnOneFilterAndUnsubscribeThemById() {
        MqttTestClient client = stack.client(edge(Duration.ofSeconds(60)), "c");
        client.subscribe("t", MqttQos.AT_MOST_ONCE, "neighborhood", ONE, "neighborhood-id", "one");
        Mqtt5SubAck granted =
                client.subscribe("t", MqttQos.EXACTLY_ONCE, "neighborhood", TWO, "neighborhood-id", "two");
        assertThat(granted.getReasonCodes()).containsExactly(Mqtt5SubAckReasonCode.GRANTED_QOS_2);
        client.publish("t", QOS_1, "x", "entity", "both");
        await().untilAsserted(() -> assertThat(client.received()).hasSize(1));
        assertThat(propertyValues(client.received().peek(), "neighborhood-id")).containsExactlyInAnyOrder("one", "two");
        assertThat(client.received().peek().getQos()).as("the highest").isEqualTo(QOS_1);

        Mqtt5UnsubAck byId = client.blocking()
                .unsubscribe(Mqtt5Unsubscribe.builder()
                        .topicFilter("t")
                        .addTopicFilter("other")
                        .userProperties(
                                MqttPackets.userProperties("neighborhood-id", "nobody", "neighborhood-id", "one"))
                        .build());
        assertThat(byId.getReasonCodes()).hasSize(2);
        assertThat(stack.subscriptions()).hasSize(1);
        await().untilAsserted(
                        () -> assertThat(stack.table(stack.topics.interests())).hasSize(1));
        client.publish("t", QOS_1, "not this", "entity", "a1");
        client.publish("t", QOS_1, "y", "entity", "both");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("x", "y"));

        client.subscribe("t", QOS_1);
        client.blocking()
                .unsubscribe(Mqtt5Unsubscribe.builder().topicFilter("t").build());
        assertThat(stack.subscriptions()).isEmpty();
        awaitNothingLeft();
    }

    @Test
    void shouldExecuteWhatAClientSendsWithoutWaitingForItsSuback() {
        Edge edge = edge(Duration.ofSeconds(60));
        pipeline.sendApplied = false;
        MqttTestClient client = MqttTestClient.create(edge.port(), "c").startSession(60);
        var unused = client.subscribeAsync("t", 1);
        await().until(() -> !pipeline.interests().isEmpty());
        var acknowledged = client.publishAsync("t", 1, "own");
        await().until(() -> pipeline.requests.size() >= 3);
        assertThat(acknowledged).isNotDone();

        pipeline.sendApplied = true;

        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("own"));
    }

    @Test
    void shouldHonourNoLocal() {
        Edge edge = edge(Duration.ofSeconds(60));
        MqttTestClient client = stack.client(edge, "c");
        client.blocking()
                .subscribe(Mqtt5Subscribe.builder()
                        .addSubscription()
                        .topicFilter("t")
                        .qos(QOS_1)
                        .noLocal(true)
                        .applySubscription()
                        .userProperties(MqttPackets.userProperties("neighborhood", ONE))
                        .build());
        client.publish("t", QOS_1, "own", "entity", "a1");
        stack.client(edge, "d").publish("t", QOS_1, "other's", "entity", "a1");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("other's"));
    }

    @Test
    void shouldHandNeighborhoodSubscribersNothingWithoutEntity() {
        Edge edge = edge(Duration.ofSeconds(60));
        MqttTestClient publisher = stack.client(edge, "p");
        publisher
                .blocking()
                .publish(MqttPackets.message("t", QOS_1, "retained")
                        .extend()
                        .retain(true)
                        .build());
        MqttTestClient client = stack.client(edge, "c");
        client.subscribe("t", QOS_1, "neighborhood", ONE);
        MqttTestClient withWill = MqttTestClient.create(edge.port(), "m");
        withWill.blocking()
                .connectWith()
                .willPublish(MqttPackets.message("t", QOS_1, "will"))
                .send();
        withWill.blocking()
                .disconnectWith()
                .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                .send();
        publisher.publish("t", QOS_1, "plain");
        publisher.publish("t", QOS_1, "spatial", "entity", "a1");
        await().untilAsserted(() -> assertThat(client.payloads()).contains("spatial"));
        assertThat(client.payloads()).containsExactly("spatial");
    }

    @Test
    @Tag("slow")
    void shouldKeepAPersistentPlainSessionServedUntilItEnds() {
        Edge edge = edge(Duration.ofSeconds(60));
        MqttTestClient offline = MqttTestClient.create(edge.port(), "offline");
        offline.startSession(4);
        offline.subscribe("t", QOS_1);
        await().until(() -> pipeline.interests().size() == 1);
        offline.disconnect();
        stack.client(edge, "p").publish("t", QOS_1, "while away", "entity", "a1");
        MqttTestClient again = MqttTestClient.create(edge.port(), "offline");
        again.resumeSession(1);
        await().untilAsserted(() -> assertThat(again.payloads()).containsExactly("while away"));
        again.disconnect();
        awaitNothingLeft();
    }

    @Test
    @Tag("slow")
    void shouldKeepANeighborhoodForAnOfflineSessionUntilItEnds() {
        Edge edge = edge(Duration.ofSeconds(60));

        MqttTestClient offline = MqttTestClient.create(edge.port(), "offline");
        offline.startSession(60);
        offline.subscribe("t", MqttQos.EXACTLY_ONCE, "neighborhood", ONE, "neighborhood-id", "here");
        offline.disconnect();
        MqttTestClient publisher = stack.client(edge, "p");
        publisher
                .blocking()
                .publish(MqttPackets.message("t", QOS_1, "for who is awake", "entity", "a1")
                        .extend()
                        .messageExpiryInterval(1)
                        .build());
        long expired = System.currentTimeMillis() + 2_000;
        List<CompletableFuture<?>> acknowledged = new ArrayList<>();
        for (int i = 0; i < 1_200; i++) {
            MqttQos qos = i % 2 == 0 ? QOS_1 : MqttQos.EXACTLY_ONCE;
            acknowledged.add(
                    publisher.async().publish(MqttPackets.message("t", qos, String.valueOf(i), "entity", "a1")));
        }
        acknowledged.forEach(CompletableFuture::join);
        publisher.publish("t", MqttQos.AT_MOST_ONCE, "for whom is there", "entity", "a1");
        await().until(() -> stack.count("hereabouts.edge.dropped", "reason", "offline", "qos", "0") == 1);
        await().until(() -> System.currentTimeMillis() > expired);

        MqttTestClient again = MqttTestClient.create(edge.port(), "offline");
        assertThat(again.resumeSession(2)).isTrue();
        await().until(() -> again.received().size() == 1_200);
        for (int first = 0; first < 2; first++) {
            int qos = first + 1;
            assertThat(again.received().stream()
                            .filter(message -> message.getQos().getCode() == qos)
                            .map(MqttPackets::payload))
                    .as("in order at QoS " + qos)
                    .containsExactlyElementsOf(IntStream.iterate(first, i -> i < 1_200, i -> i + 2)
                            .mapToObj(String::valueOf)
                            .toList());
        }
        assertThat(again.received())
                .allSatisfy(message -> assertThat(MqttPackets.propertyValues(message, "neighborhood-id"))
                        .containsExactly("here"));
        assertThat(stack.count("hereabouts.edge.dropped", "reason", "expired", "qos", "1"))
                .isEqualTo(1);
        again.disconnect();
        await().untilAsserted(() ->
                assertThat(stack.count("hereabouts.edge.delivered", "qos", "2")).isEqualTo(600));
        awaitNothingLeft();
    }

    private enum End {
        BY_ITS_DISCONNECT,
        BY_A_CLEAN_START
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void shouldKnowASessionThatEndedJustBeforeItsClientCameBack(End end) {
        Edge edge = edge(Duration.ofSeconds(60));

        MqttTestClient offline = MqttTestClient.create(edge.port(), "offline");
        offline.startSession(60);
        offline.subscribe("t", QOS_1, "neighborhood", ONE);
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
    @Tag("slow")
    void shouldRefuseAPlainSubscriptionThatNoRouterConfirms() {
        pipeline.sendApplied = false;
        Edge edge = edge(Duration.ofSeconds(1));
        var mqtt3 = Mqtt3Client.builder().serverPort(edge.port()).buildBlocking();
        mqtt3.connect();
        var unused = mqtt3.toAsync().subscribeWith().topicFilter("t").send();

        Mqtt5SubAck suback = refused(() -> stack.client(edge, "c").subscribe("t", QOS_1));

        assertThat(suback.getReasonCodes()).containsExactly(Mqtt5SubAckReasonCode.QUOTA_EXCEEDED);
        await("the MQTT 3 client is disconnected").until(() -> !mqtt3.getState().isConnected());
        awaitNothingLeft();
    }

    @Test
    void shouldSayForEachTopicFilterOfAnUnsubscribeWhetherItWasSubscribed() {
        MqttTestClient client = stack.client(edge(Duration.ofSeconds(60)), "c");
        List<String> plain = List.of("plain", "$share/g/t", "$SYS/#", "$hereabouts/neighborhoods/#");
        plain.forEach(filter -> client.subscribe(filter, QOS_1));
        client.subscribe("t", QOS_1, "neighborhood", ONE, "neighborhood-id", "one");
        client.subscribe("u", QOS_1, "neighborhood", ONE, "neighborhood-id", "one");

        assertThat(unsubscribe(client, List.of("t", "plain"), "neighborhood-id", "two")
                        .getReasonCodes())
                .containsExactly(NO_SUBSCRIPTIONS_EXISTED, NO_SUBSCRIPTIONS_EXISTED);
        Mqtt5UnsubAck misspelled = unsubscribe(client, List.of("t", "plain"), "neighbourhood-id", "two");
        assertThat(misspelled.getReasonCodes()).containsExactly(NO_SUBSCRIPTIONS_EXISTED, NO_SUBSCRIPTIONS_EXISTED);
        assertThat(misspelled.getReasonString().orElseThrow().toString()).contains("expected neighborhood-id");
        assertThat(unsubscribe(client, List.of("other", "t"), "neighborhood-id", "one")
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
        Edge edge = edge(Duration.ofSeconds(60));
        MqttTestClient client = stack.client(edge, "c");

        client.subscribe("t", QOS_1, "neighborhood", ONE.replace("[", "[\r\n\t") + "\n");
        client.publish("t", QOS_1, "x", "entity", "a1");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("x"));

        List<Function<MqttTestClient, Future<?>>> malformed = List.of(
                c -> c.subscribeAsync("t\n", 1),
                c -> c.async().subscribe(MqttPackets.subscription("t", QOS_1, "neighborhood", ONE + "\u0007")),
                c -> c.publishAsync(MqttPackets.message("t", QOS_1, "x", "k", "a\nb")));
        for (var send : malformed) {
            MqttTestClient refused = stack.client(edge, "refused");
            var unused = send.apply(refused);
            assertThat(refused.awaitDisconnect().getReasonCode()).isEqualTo(Mqtt5DisconnectReasonCode.MALFORMED_PACKET);
        }
    }
}
