package io.hereabouts.bridge;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static io.hereabouts.testkit.mqtt.MqttPackets.message;
import static io.hereabouts.testkit.mqtt.MqttPackets.subscription;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttTopicFilter;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperty;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5Disconnect;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscription;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAck;
import com.hivemq.client.mqtt.mqtt5.message.unsubscribe.unsuback.Mqtt5UnsubAck;
import io.hereabouts.schemas.kafka.UserHeader;
import io.hereabouts.testkit.fuzz.HostileGeometries;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Sends small packets that could cause much work. After each of them, other clients must be able to connect, subscribe
 * and receive.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class UnboundedWorkIT {

    private static final String TEN_PAYLOADS = sum("payload", 10);

    /** A content filter for which a naive substring search takes minutes if the payload is a long run of {@code a}. */
    static final String QUADRATIC_FILTER = sum(TEN_PAYLOADS, 14) + ".contains(" + sum(TEN_PAYLOADS, 7) + "+'b')";

    private static final String DEEP_TOPIC = "a/".repeat(29_999) + "a";

    @RegisterExtension
    static final SharedStack<SecuredStack> STACK = SharedStack.of(SecuredStack::new);

    private SecuredStack secured;

    private static String sum(String term, int count) {
        return "(" + String.join("+", Collections.nCopies(count, term)) + ")";
    }

    @BeforeEach
    void start() {
        secured = STACK.get();
    }

    /**
     * Asserts that other clients are served. Connections take turns among the event loops, so several are needed to
     * reach all threads.
     */
    @AfterEach
    void assertThatOthersAreServed() {
        for (int i = 0; i < 4; i++) {
            try (MqttTestClient other = secured.connected("other-" + i, "root")) {
                other.subscribe(secured.name("others"), AT_LEAST_ONCE, "content-filter", "payload > 1");
                other.publish(secured.name("others"), AT_LEAST_ONCE, "2", "entity", "road/1");
                await().until(() -> other.payloads().contains("2"));
            }
        }
        assertThat(secured.edge.dead()).isEmpty();
    }

    private Ack subscribe(String user, String topicFilter, String... properties) {
        try (MqttTestClient client = secured.connected("subscriber-" + user, user)) {
            return client.async()
                    .subscribe(subscription(topicFilter, AT_LEAST_ONCE, properties))
                    .handle((suback, failure) -> failure == null ? Ack.SUCCESS : Ack.of(failure))
                    .join();
        }
    }

    private Ack publish(String user, Mqtt5Publish message) {
        try (MqttTestClient client = secured.connected("publisher-" + user, user)) {
            return client.publishAsync(message).join();
        }
    }

    private int connackCode(String user, Mqtt5Publish will) {
        try (MqttTestClient client = secured.client("with-will", user, "secret")) {
            Mqtt5ConnAckException refusal = catchThrowableOfType(
                    Mqtt5ConnAckException.class,
                    () -> client.blocking().connectWith().willPublish(will).send());
            return refusal == null
                    ? 0
                    : refusal.getMqttMessage().getReasonCode().getCode();
        }
    }

    @Test
    void shouldCompileACaseInsensitivePatternWithARareLetter() {
        assertThat(subscribe("root", "t", "content-filter", "topic.matches(\"(?i)\\u1c80\")"))
                .isEqualTo(Ack.SUCCESS);
    }

    @Test
    void shouldRefuseAContentFilterThatMultipliesThePayload() {
        Ack suback = subscribe("root", "t", "content-filter", QUADRATIC_FILTER);

        assertThat(suback.code()).isEqualTo(0x83);
        assertThat(suback.reason()).contains("may read a message", "the limit is 512");
    }

    @Test
    void shouldAuthorizeASubscribeBeforeParsingIt() {
        assertThat(subscribe("works", "t", "content-filter", "((").code()).isEqualTo(0x87);
        assertThat(subscribe("works", "t", "neighborhood", "{").code()).isEqualTo(0x87);
        assertThat(subscribe("alice", "chat/a", "geofence", "POLYGON ((").code())
                .isEqualTo(0x87);
    }

    @Test
    void shouldAuthorizeAPublishAndAWillBeforeParsingTheirGeofence() {
        Mqtt5Publish invalid =
                message("traffic/alice/a", AT_LEAST_ONCE, "", "entity", "vehicle/bob", "geofence", "POLYGON ((");

        assertThat(publish("alice", invalid).code()).isEqualTo(0x87);
        assertThat(connackCode("alice", invalid)).isEqualTo(0x87);
        assertThat(publish("root", invalid).code()).isEqualTo(0x83);
        assertThat(connackCode("root", invalid)).isEqualTo(0x83);
    }

    @Test
    void shouldSendNoStatusWhenTheNeighborhoodIdMakesNoValidTopicName() {
        try (MqttTestClient client = secured.connected("long-ids", "root")) {
            client.subscribe("$hereabouts/neighborhoods/#", AT_LEAST_ONCE);
            for (String id : List.of("%".repeat(22_000), "é".repeat(32_760), DEEP_TOPIC, "short")) {
                client.subscribe("t", AT_LEAST_ONCE, "neighborhood", SecuredStack.ZONE, "neighborhood-id", id);
            }

            await().untilAsserted(() -> assertThat(client.received())
                    .extracting(status -> status.getTopic().toString())
                    .containsOnly("$hereabouts/neighborhoods/short"));
        }
    }

    @Test
    void shouldRefuseATopicNameWithTooManyLevels() {
        Mqtt5Publish retained =
                message(DEEP_TOPIC, AT_LEAST_ONCE, "x").extend().retain(true).build();
        Mqtt5Publish request = message("t", AT_LEAST_ONCE, "x", "entity", "road/1")
                .extend()
                .responseTopic(DEEP_TOPIC)
                .build();

        assertThat(connackCode("root", retained)).isEqualTo(0x90);
        assertThat(publish("root", retained)).isEqualTo(new Ack(0x90, "topic name has 30000 levels, the limit is 900"));
        assertThat(publish("root", request).code()).isEqualTo(0x90);
        assertThat(publish(
                        "root",
                        retained.extend()
                                .topic(secured.name("a/".repeat(899) + "a"))
                                .build()))
                .isEqualTo(Ack.SUCCESS);
    }

    @Test
    void shouldTellAClientThatItHasExceededItsCpuQuota() {
        // This client has a user of its own, because all clients of a user share the exhausted quota.
        String token = secured.issuer.token("spendthrift", Instant.now().plusSeconds(3_600), "all");
        try (MqttTestClient costly = secured.client("costly", null, token).startSession(3_600)) {
            costly.subscribe("large", AT_LEAST_ONCE, "content-filter", "payload.matches('[ab]{250}c')");
            Mqtt5Publish large = message("large", AT_LEAST_ONCE, '"' + "a".repeat(60_000) + '"', "entity", "road/1");

            await().atMost(Duration.ofMinutes(4))
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> publish("root", large).equals(Ack.SUCCESS) && !costly.isConnected());

            Mqtt5Disconnect disconnect = costly.awaitDisconnect();
            assertThat(disconnect.getReasonCode().getCode()).isEqualTo(0x97);
            assertThat(disconnect.getReasonString().orElseThrow().toString()).contains("too much CPU time");
        }
        try (MqttTestClient again = secured.client("costly", null, token)) {
            assertThat(again.resumeSession(0)).as("Session Present").isFalse();
        }
    }

    @Test
    void shouldAnswerEachOfThousandsOfTopicFiltersInOnePacket() {
        // Every twentieth topic filter is for a status topic, of which a client may have 100. The others are equal.
        List<MqttTopicFilter> topicFilters = IntStream.range(0, 2_500)
                .mapToObj(i -> MqttTopicFilter.of(i % 20 == 0 ? "$hereabouts/neighborhoods/" + i : "t"))
                .toList();
        List<Integer> subackCodes = IntStream.range(0, 2_500)
                .mapToObj(i -> i % 20 == 0 && i >= 2_000 ? 0x97 : 2)
                .toList();
        List<Integer> unsubackCodes = IntStream.range(0, 2_500)
                .mapToObj(i -> i == 1 || (i % 20 == 0 && i < 2_000) ? 0 : 0x11)
                .toList();
        try (MqttTestClient client = secured.connected("many", "root")) {
            Mqtt5SubAck suback = client.async()
                    .subscribeWith()
                    .addSubscriptions(topicFilters.stream()
                            .map(each -> Mqtt5Subscription.builder()
                                    .topicFilter(each)
                                    .build()))
                    .send()
                    .exceptionally(failure -> ((Mqtt5SubAckException) failure).getMqttMessage())
                    .join();
            Mqtt5UnsubAck unsuback = client.async()
                    .unsubscribeWith()
                    .addTopicFilters(topicFilters)
                    .send()
                    .join();

            assertThat(suback.getReasonCodes()).map(code -> code.getCode()).isEqualTo(subackCodes);
            assertThat(suback.getReasonString().orElseThrow().toString()).contains("at most 100 topic filters");
            assertThat(unsuback.getReasonCodes()).map(code -> code.getCode()).isEqualTo(unsubackCodes);
        }
    }

    @ParameterizedTest
    @CsvSource({"100001, 0, 0", "1000, 600, 1", "1000, 1, 60000"})
    void shouldDisconnectForTooManyTopicFiltersInOnePacket(int filters, int properties, int length) {
        List<MqttTopicFilter> topicFilters = IntStream.range(0, filters)
                .mapToObj(i -> MqttTopicFilter.of("t/" + i))
                .toList();
        var ids = Mqtt5UserProperties.of(
                Collections.nCopies(properties, Mqtt5UserProperty.of("geofence-id", "x".repeat(length))));
        var subscriptions = topicFilters.stream()
                .map(each -> Mqtt5Subscription.builder().topicFilter(each).build());
        try (MqttTestClient first = secured.connected("first", "works");
                MqttTestClient second = secured.connected("second", "works")) {
            var _ = first.async()
                    .unsubscribeWith()
                    .addTopicFilters(topicFilters)
                    .userProperties(ids)
                    .send();
            var _ = second.async()
                    .subscribeWith()
                    .addSubscriptions(subscriptions)
                    .userProperties(ids)
                    .send();

            assertThat(first.awaitDisconnect().getReasonCode().getCode()).isEqualTo(0x97);
            assertThat(second.awaitDisconnect().getReasonCode().getCode()).isEqualTo(0x97);
        }
    }

    @Test
    void shouldTellTheResolverWhichUserAsksForANeighborhood() {
        assertThat(subscribe("watcher", "traffic/#", "neighborhood", SecuredStack.ZONE))
                .isEqualTo(Ack.SUCCESS);

        assertThat(secured.records(secured.topics.interests()))
                .anyMatch(record -> "watcher".equals(UserHeader.read(record.headers())));
    }

    @Test
    @OwnStack("can use up the CPU quota of the user root")
    void shouldRefuseAWillWithATangledGeofence() {
        Mqtt5Publish will = message("t", AT_LEAST_ONCE, "", "geofence", HostileGeometries.bandWithCrossingHoles(860));

        assertThat(connackCode("nobody", will)).isEqualTo(0x86);
        assertThat(connackCode("root", will)).isEqualTo(0x83);
    }
}
