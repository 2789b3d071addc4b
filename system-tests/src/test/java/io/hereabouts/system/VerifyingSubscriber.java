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
 * publications about one of them. A payload is the publication's number, padded with blanks. Thread-safe.
 */
final class VerifyingSubscriber implements AutoCloseable {

    private static final String NAME = "neighbor";
    private static final String TOPIC = "zones/now";
    private static final Duration SETTLE = Duration.ofMinutes(1);

    /** Longer than any recovery, so that a test ends. */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final String zone;
    private final Guarantees guarantees;
    private final AtomicInteger numbers = new AtomicInteger();
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final Set<String> refused = ConcurrentHashMap.newKeySet();
    private final Set<String> received = ConcurrentHashMap.newKeySet();
    private final AtomicInteger receivedAtQos0 = new AtomicInteger();
    private final MqttTestClient client;

    /** Connects and subscribes. */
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

    /** Publishes through this client; its name is that of the publisher. Fails if there is no answer for minutes. */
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
                        // with a PUBACK: after a DISCONNECT nobody knows
                        refused.add(id);
                    }
                    return ack;
                });
    }

    /** One of QoS 1 with a small payload. */
    CompletableFuture<Ack> publish(MqttTestClient by, String publisher) {
        return publish(by, publisher, 1, 100);
    }

    boolean isConnected() {
        return client.isConnected();
    }

    /** Publications of QoS 1 and 2 so far that were acknowledged. */
    int acknowledged() {
        return acknowledged.size();
    }

    int receivedAtQos0() {
        return receivedAtQos0.get();
    }

    /** Returns when all that was acknowledged has come. */
    void awaitAcknowledged() {
        await().atMost(SETTLE)
                .untilAsserted(() -> assertThat(acknowledged.stream().filter(id -> !received.contains(id)))
                        .as("acknowledged, and missing")
                        .isEmpty());
    }

    /** All that was acknowledged comes, in order and once, and nothing that was refused. */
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
