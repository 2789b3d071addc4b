package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.guarantee.Delivered;
import io.hereabouts.testkit.guarantee.Guarantees;
import io.hereabouts.testkit.guarantee.NoDeliveryOutsideFilter;
import io.hereabouts.testkit.guarantee.NoDuplicateDelivery;
import io.hereabouts.testkit.guarantee.NoLostDelivery;
import io.hereabouts.testkit.guarantee.PerEntityOrder;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.testkit.oracle.Published;
import io.hereabouts.testkit.oracle.Subscribed;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Subscribes at QoS 2 to the zones around the central zone of a city, and verifies the delivery guarantees for
 * publications about one of these zones. A payload is the publication's number, padded with spaces. Thread-safe.
 */
final class VerifyingSubscriber implements AutoCloseable {

    private static final String NAME = "neighbor";
    private static final String TOPIC = "zones/now";
    private static final Duration SETTLE = Duration.ofMinutes(1);

    /** The time limit for the answer to a PUBLISH. It exceeds any recovery, and only prevents a test from hanging. */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final String zone;
    private final Guarantees guarantees;
    private final AtomicInteger numbers = new AtomicInteger();
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final Set<String> refused = ConcurrentHashMap.newKeySet();
    private final Set<String> received = ConcurrentHashMap.newKeySet();
    private final AtomicInteger receivedAtQos0 = new AtomicInteger();
    private final MqttTestClient client;

    VerifyingSubscriber(int port, SeededCity city) throws InvalidDescriptorException {
        String central = city.centralZone();
        this.zone = "zone/" + (Integer.parseInt(central.substring("zone/".length())) + 1);
        String text = "{\"stages\":[{\"references\":[\"" + central
                + "\"],\"categories\":[\"zone\"],\"where\":{\"relation\":\"touches\"}}]}";
        NeighborhoodDescriptor descriptor = new DescriptorParser(DescriptorLimits.DEFAULT).parse(text);
        Subscribed subscribed = Subscribed.neighborhood(NAME, "zones/#", "n", descriptor, 2);
        this.guarantees = Guarantees.watching(
                new Oracle(city.entities(), List.of(subscribed)),
                NoLostDelivery.ofQos1(),
                NoDuplicateDelivery.strict(),
                new NoDeliveryOutsideFilter(),
                new PerEntityOrder());
        this.client = MqttTestClient.connected(port, NAME, this::received);
        assertThat(client.subscribeAsync("zones/#", 2, text, "n").join()).isEqualTo(Ack.granted(2));
    }

    private void received(Mqtt5Publish publish) {
        String id = MqttPackets.payload(publish).strip();
        if (publish.getQos().getCode() == 0) {
            receivedAtQos0.incrementAndGet();
        }
        guarantees.delivered(
                Delivered.of(id, NAME, List.of("n"), publish.getQos().getCode()));
        received.add(id);
    }

    /**
     * Publishes a payload of the given size through the client {@code by}, under the name {@code publisher}. The future
     * fails if there is no answer within two minutes.
     */
    CompletableFuture<Ack> publish(MqttTestClient by, String publisher, int qos, int bytes) {
        String id = String.valueOf(numbers.getAndIncrement());
        guarantees.publishing(new Published(id, publisher, TOPIC, zone, qos));
        return by.publishAsync(TOPIC, qos, id + " ".repeat(bytes - id.length()), zone)
                .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .thenApply(ack -> {
                    if (ack.code() == 0 && qos > 0) {
                        acknowledged.add(id);
                        guarantees.acknowledged(id);
                    } else if (ack.refused() && by.isConnected()) {
                        // Only a PUBACK proves a refusal. After a DISCONNECT, the outcome is unknown.
                        refused.add(id);
                    }
                    return ack;
                });
    }

    /** Publishes a small payload at QoS 1. */
    CompletableFuture<Ack> publish(MqttTestClient by, String publisher) {
        return publish(by, publisher, 1, 100);
    }

    boolean isConnected() {
        return client.isConnected();
    }

    /** Returns the number of publications at QoS 1 and 2 that have been acknowledged. */
    int acknowledged() {
        return acknowledged.size();
    }

    int receivedAtQos0() {
        return receivedAtQos0.get();
    }

    /** Waits until all acknowledged publications have arrived. */
    void awaitAcknowledged() {
        await().atMost(SETTLE)
                .untilAsserted(() -> assertThat(acknowledged.stream().filter(id -> !received.contains(id)))
                        .as("acknowledged, and missing")
                        .isEmpty());
    }

    /**
     * Asserts that every acknowledged publication arrives once and in order, and that no refused publication arrives.
     */
    void verify() {
        awaitAcknowledged();
        guarantees.verify();
        assertThat(refused).as("refused, and delivered").noneMatch(received::contains);
    }

    @Override
    public void close() {
        client.close();
    }
}
