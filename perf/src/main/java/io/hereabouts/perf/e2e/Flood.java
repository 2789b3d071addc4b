package io.hereabouts.perf.e2e;

import com.hivemq.client.mqtt.datatypes.MqttTopic;
import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5Connect;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.replay.mqtt.MqttAddress;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;

/**
 * A publisher that sends at QoS 1 as fast as it is acknowledged, and one subscriber of its neighborhood, which reads or
 * never acknowledges anything. For one thread at a time.
 */
final class Flood implements AutoCloseable {

    private static final Duration SETTLE = Duration.ofSeconds(5);
    private static final int SILENT_RECEIVE_MAXIMUM = 10;

    private final MqttTestClient publisher;
    private final MqttTestClient subscriber;
    private final Mqtt5Publish message;
    private final int window;
    private final boolean reads;
    private final LongAdder accepted = new LongAdder();
    private final AtomicLong received;
    private long published;

    private Flood(
            MqttTestClient publisher,
            MqttTestClient subscriber,
            boolean reads,
            AtomicLong received,
            Mqtt5Publish message,
            int window) {
        this.publisher = publisher;
        this.subscriber = subscriber;
        this.reads = reads;
        this.received = received;
        this.message = message;
        this.window = window;
    }

    /**
     * Connects and subscribes.
     *
     * @param topic of this flood only
     * @param reads whether the subscriber acknowledges what it gets
     */
    static Flood open(MqttAddress edge, String topic, TinyWorld world, boolean reads, int window, int payload)
            throws MeasurementException, InterruptedException {
        AtomicLong received = new AtomicLong();
        String name = topic.replace('/', '-');
        MqttTestClient subscriber = reads
                ? MqttClients.connect(edge, name + "-reader", m -> received.incrementAndGet())
                : MqttClients.connect(
                        MqttClients.builder(edge, name + "-silent", m -> {}).manualAcknowledgement(),
                        Mqtt5Connect.builder()
                                .restrictions()
                                .receiveMaximum(SILENT_RECEIVE_MAXIMUM)
                                .applyRestrictions()
                                .build());
        try {
            MqttClients.subscribe(subscriber, topic, 1, UserPropertyNames.DEFAULT.neighborhood(), world.descriptor(0));
            Mqtt5Publish message = Mqtt5Publish.builder()
                    .topic(MqttTopic.of(topic))
                    .qos(MqttPackets.qos(1))
                    .payload(new byte[payload])
                    .userProperties(MqttPackets.userProperties(
                            UserPropertyNames.DEFAULT.entity(),
                            world.detectors().get(0)))
                    .build();
            return new Flood(
                    MqttClients.connect(edge, name + "-publisher", m -> {}),
                    subscriber,
                    reads,
                    received,
                    message,
                    window);
        } catch (MeasurementException | RuntimeException | InterruptedException e) {
            subscriber.close();
            throw e;
        }
    }

    /**
     * Publishes as long as it is to; returns when all of it is acknowledged and no more of it comes to its subscriber.
     *
     * @throws IllegalStateException if the edge does not take it
     */
    void run(BooleanSupplier running) throws InterruptedException {
        Semaphore free = new Semaphore(window);
        while (running.getAsBoolean() && accepted.sum() + window >= published) {
            awaitAcknowledgements(free, 1);
            published++;
            var unused = publisher.publishAsync(message).thenAccept(ack -> {
                if (!ack.refused()) {
                    accepted.increment();
                }
                free.release();
            });
        }
        awaitAcknowledgements(free, window);
        if (accepted.sum() < published) {
            throw new IllegalStateException("the edge took " + accepted.sum() + " of " + published + " messages");
        }
        if (reads) {
            Quiescence.await(received::get, published, SETTLE);
        }
    }

    private static void awaitAcknowledgements(Semaphore free, int count) throws InterruptedException {
        if (!free.tryAcquire(count, 1, TimeUnit.MINUTES)) {
            throw new IllegalStateException("Timed out after a minute waiting for the PUBACKs of a flood");
        }
    }

    /** Messages that the edge acknowledged, since the beginning. */
    long accepted() {
        return accepted.sum();
    }

    /** Messages that have come to the subscriber. */
    long received() {
        return received.get();
    }

    @Override
    public void close() {
        publisher.close();
        subscriber.close();
    }
}
