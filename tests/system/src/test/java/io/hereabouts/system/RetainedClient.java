package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishBuilder;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishResult;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5RetainHandling;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscription;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Wraps an {@link MqttTestClient} for tests of retained messages. It exposes the subscription options and the RETAIN
 * flag of received messages.
 */
final class RetainedClient implements AutoCloseable {

    private static final Duration LONG = Duration.ofSeconds(30);
    private final MqttTestClient client;

    RetainedClient(int port, String id) {
        client = MqttTestClient.connected(port, id);
    }

    BlockingQueue<Mqtt5Publish> received() {
        return client.received();
    }

    /** The options of a subscription, and its neighborhood descriptor, which is null for a plain subscription. */
    record Options(
            int qos,
            int retainHandling,
            boolean retainAsPublished,
            @Nullable String descriptor) {
        static Options of(int qos, @Nullable String descriptor) {
            return new Options(qos, 0, false, descriptor);
        }
    }

    /** Subscribes, and waits for the SUBACK. */
    RetainedClient subscribe(String filter, Options options) {
        Mqtt5UserProperties properties = options.descriptor() == null
                ? MqttPackets.userProperties()
                : MqttPackets.userProperties("neighborhood", options.descriptor(), "neighborhood-id", "here");
        client.async()
                .subscribe(Mqtt5Subscribe.builder()
                        .addSubscription(Mqtt5Subscription.builder()
                                .topicFilter(filter)
                                .qos(MqttPackets.qos(options.qos()))
                                .retainHandling(
                                        Objects.requireNonNull(Mqtt5RetainHandling.fromCode(options.retainHandling())))
                                .retainAsPublished(options.retainAsPublished())
                                .build())
                        .userProperties(properties)
                        .build())
                .join();
        return this;
    }

    /** Publishes a message. The future completes when the message is acknowledged, and fails if it is refused. */
    CompletableFuture<Mqtt5PublishResult> send(Mqtt5Publish publish) {
        return client.async().publish(publish).thenApply(result -> {
            result.getError().ifPresent(e -> {
                throw new IllegalStateException(e);
            });
            return result;
        });
    }

    /** Publishes a retained message, and waits for the acknowledgement. */
    void retain(String topic, int qos, String payload, String entity) {
        send(publication(topic, qos, payload, entity).retain(true).build()).join();
    }

    static Mqtt5PublishBuilder.Complete publication(String topic, int qos, String payload, String entity) {
        return MqttPackets.message(topic, MqttPackets.qos(qos), payload, "entity", entity)
                .extend();
    }

    /** Returns the received payloads. A payload is followed by {@code " R"} if its RETAIN flag was set. */
    List<String> got() {
        return received().stream()
                .map(p -> MqttPackets.payload(p) + (p.isRetain() ? " R" : ""))
                .toList();
    }

    /** Waits until {@link #got} returns exactly these values, in this order. */
    RetainedClient awaits(String... expected) {
        await().atMost(LONG).untilAsserted(() -> assertThat(got()).containsExactly(expected));
        return this;
    }

    @Override
    public void close() {
        client.close();
    }
}
