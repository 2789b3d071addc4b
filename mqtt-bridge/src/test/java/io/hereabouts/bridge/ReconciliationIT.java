package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.bridge.EdgeStack.neighborhood;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.stack.SharedStack;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that reconciliation repairs the inconsistent records that a crash between two writes or a lost connection
 * leaves in Kafka. Each test covers one kind. The edge finds the first of these records when it starts.
 */
class ReconciliationIT {

    private static final String ONE = descriptor("zone/1");
    private static final NeighborhoodId N1 = neighborhood(ONE);
    private static final EdgeId E = EdgeId.of("e");
    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;

    @RegisterExtension
    static final SharedStack<AfterCrash> STACK = SharedStack.of(directory -> new AfterCrash());

    private AfterCrash stack;
    private ScriptedPipeline pipeline;

    /** A stack with an edge that has restarted on inconsistent records. */
    static final class AfterCrash extends EdgeStack {

        final Edge edge;

        AfterCrash() {
            try {
                pipeline().define(N1, "a1", "a2");
                try (Edge first = edge("e")) {
                    for (String id : Set.of("whole", "unknown")) {
                        connect(first, id).subscribe(id, QOS_1, "neighborhood", ONE);
                    }
                }
                assertThat(subscriptions()).hasSize(2);
                table(topics.sessions()).keySet().stream()
                        .filter(key -> key.startsWith("unknown"))
                        .forEach(key -> overwrite(topics.sessions(), key.getBytes(StandardCharsets.UTF_8), null));
                overwrite(topics.interests(), interest("unwanted"), Framing.encode(new InterestRequest(ONE, 7L)));
                edge = edge("e", b -> b.reconcile(Duration.ofSeconds(1)));
            } catch (RuntimeException | AssertionError e) {
                close();
                throw e;
            }
        }

        /**
         * Writes a record to the partition that already contains its key, or else to partition 0. A null value deletes
         * the key.
         */
        void overwrite(String topic, byte[] key, byte @Nullable [] value) {
            int partition = records(topic).stream()
                    .filter(r -> Arrays.equals(r.key(), key))
                    .mapToInt(r -> r.partition())
                    .findFirst()
                    .orElse(0);
            write(topic, partition, key, value);
        }

        /** Allows sessions to remain, because each test examines only a client id and an interest of its own. */
        @Override
        protected List<String> leftovers() {
            return List.of();
        }
    }

    @BeforeEach
    void start() {
        stack = STACK.get();
        pipeline = stack.pipeline();
    }

    private static MqttTestClient connect(Edge edge, String id) {
        return MqttTestClient.create(edge.port(), id).startSession(3_600);
    }

    private boolean hasSession(String id) {
        MqttTestClient client = MqttTestClient.create(stack.edge.port(), id);
        boolean present = client.resumeSession(3_600);
        client.disconnect();
        return present;
    }

    @Test
    void shouldWithdrawTheInterestOfASessionThatKafkaNoLongerHas() {
        assertThat(hasSession("unknown"))
                .as("it has to subscribe anew, so it must be told so")
                .isFalse();
        await().until(() -> !hasInterest("unknown"));
    }

    @Test
    void shouldWithdrawAnInterestWithoutSubscription() {
        await().until(() -> !hasInterest("unwanted"));
    }

    @Test
    void shouldKeepWhatIsConsistent() {
        assertThat(hasSession("whole")).isTrue();
        assertThat(hasSubscription("whole")).isTrue();
        assertThat(hasInterest("whole")).isTrue();
    }

    @Test
    void shouldRequestAgainAnInterestThatAnotherProcessWithdrew() {
        MqttTestClient client = stack.add(connect(stack.edge, "robbed"));
        client.subscribe("robbed", QOS_1, "neighborhood", ONE);
        Interest interest = new Interest(N1, TopicFilter.parse("robbed"), E);
        pipeline.requests.clear();

        stack.overwrite(stack.topics.interests(), interest("robbed"), null);

        await().until(() -> stack.count("hereabouts.edge.reconciled", "kind", "withdrawn") == 1);
        await().until(() ->
                pipeline.requests.contains(interest) && pipeline.interests().contains(interest));
        client.publish("robbed", QOS_1, "heard again", "entity", "a1");
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("heard again"));
    }

    private boolean hasSubscription(String client) {
        return stack.subscriptions().stream().anyMatch(key -> key.contains(client));
    }

    private static byte[] interest(String topicFilter) {
        return Keys.interest(new Interest(N1, TopicFilter.parse(topicFilter), E));
    }

    private boolean hasInterest(String topicFilter) {
        return stack.table(stack.topics.interests())
                .containsKey(new String(interest(topicFilter), StandardCharsets.UTF_8));
    }
}
