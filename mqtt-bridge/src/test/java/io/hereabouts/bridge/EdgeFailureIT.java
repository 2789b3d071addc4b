package io.hereabouts.bridge;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how an edge reacts when one of its threads throws or is stuck, and when a stored session exceeds a limit. */
class EdgeFailureIT {

    private final EdgeStack stack = new EdgeStack();
    private final Edge edge = stack.edge("e");

    @AfterEach
    void close() {
        stack.close();
    }

    @Test
    void shouldStopAfterAnExceptionOnTheLoopAndLoseNothing() {
        stack.pipeline();
        subscribeAndDisconnect();
        MqttTestClient publisher = stack.client(edge, "publisher");
        publisher.publish("t", AT_LEAST_ONCE, "2", "entity", "a");

        edge.lifecycle.loop().execute(() -> {
            throw new IllegalStateException("half done");
        });

        assertThat(edge.end()).succeedsWithin(Duration.ofMinutes(1)).asString().contains("half done");
        assertThat(edge.dead()).isPresent();
        await().until(() -> !publisher.isConnected());
        edge.close();
        try (MqttTestClient again = MqttTestClient.create(stack.edge("e").port(), "subscriber")) {
            assertThat(again.resumeSession(0)).isTrue();
            await().until(() -> again.payloads().contains("2"));
        }
    }

    @Test
    void shouldEndAStoredSessionWhoseContentFilterExceedsTheLimit() throws UndecodableException {
        stack.pipeline();
        subscribeAndDisconnect();
        edge.close();
        String key = stack.subscriptions().get(0);
        byte[] stored =
                HexFormat.of().parseHex(stack.table(stack.topics.sessions()).get(key));
        StoredSubscription ofEarlierRelease = StoredSubscription.newBuilder(
                        Framing.decode(stored, StoredSubscription.class))
                .setContentFilter(UnboundedWorkIT.QUADRATIC_FILTER)
                .build();
        stack.write(stack.topics.sessions(), 0, key.getBytes(StandardCharsets.UTF_8), Framing.encode(ofEarlierRelease));

        try (MqttTestClient again = MqttTestClient.create(stack.edge("other").port(), "subscriber")) {
            assertThat(again.resumeSession(0)).as("Session Present").isFalse();
            assertThat(stack.count("hereabouts.edge.refused", "reason", "invalid_session"))
                    .isOne();
            again.subscribe("t", AT_LEAST_ONCE);
            again.publish("t", AT_LEAST_ONCE, "2", "entity", "a");
            await().until(() -> again.payloads().contains("2"));
        }
    }

    private void subscribeAndDisconnect() {
        MqttTestClient subscriber =
                MqttTestClient.create(edge.port(), "subscriber").startSession(3_600);
        subscriber.subscribe("t", AT_LEAST_ONCE, "content-filter", "payload > 1");
        subscriber.disconnect();
    }

    @Test
    void shouldFailLivenessWhileAThreadIsStuck() {
        assertDeadWhileBlocked("the edge loop", edge.lifecycle.loop());
        assertDeadWhileBlocked("an MQTT event loop", edge.eventLoops.threads().get(0));
    }

    private void assertDeadWhileBlocked(String name, Executor thread) {
        CompletableFuture<Void> released = new CompletableFuture<>();
        thread.execute(released::join);
        try {
            // The test ticks the watchdog itself, so that it need not wait 30 s.
            await().pollInterval(Duration.ofMillis(10)).untilAsserted(() -> {
                edge.lifecycle.health().probeThreads();
                assertThat(edge.dead().orElse("live")).startsWith(name + " is stuck");
            });
        } finally {
            released.complete(null);
        }
        await().until(() -> edge.dead().isEmpty());
    }
}
