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

/** A {@link MqttTestClient} in the terms of retained messages: subscription options, and the RETAIN flag of what arrives. */
final class RetainedClient implements AutoCloseable {

    private static final Duration LONG = Duration.ofSeconds(30);
    private final MqttTestClient client;

    RetainedClient(int port, String id) {
        client = MqttTestClient.connected(port, id);
    }

    BlockingQueue<Mqtt5Publish> received() {
        return client.received();
    }

    /** Subscription options and neighborhood. */
    record Options(int qos, int retainHandling, boolean retainAsPublished, @Nullable String descriptor) {
        static Options of(int qos, @Nullable String descriptor) {
            return new Options(qos, 0, false, descriptor);
        }
    }

    /** Returns when the SUBACK is there. */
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

    /** Completes when it is acknowledged, exceptionally when it is refused. */
    CompletableFuture<Mqtt5PublishResult> send(Mqtt5Publish publish) {
        return client.async().publish(publish).thenApply(result -> {
            result.getError().ifPresent(e -> {
                throw new IllegalStateException(e);
            });
            return result;
        });
    }

    /** Returns when it is acknowledged. */
    void retain(String topic, int qos, String payload, String entity) {
        send(publication(topic, qos, payload, entity).retain(true).build()).join();
    }

    static Mqtt5PublishBuilder.Complete publication(String topic, int qos, String payload, String entity) {
        return MqttPackets.message(topic, MqttPackets.qos(qos), payload, "entity", entity)
                .extend();
    }

    /** What it got, as {@code payload} or {@code payload R} with RETAIN. */
    List<String> got() {
        return received().stream()
                .map(p -> MqttPackets.payload(p) + (p.isRetain() ? " R" : ""))
                .toList();
    }

    /** Waits until it has got so much, in this order. */
    RetainedClient awaits(String... expected) {
        await().atMost(LONG).untilAsserted(() -> assertThat(got()).containsExactly(expected));
        return this;
    }

    @Override
    public void close() {
        client.close();
    }
}
