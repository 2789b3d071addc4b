package io.hereabouts.cli.doctor;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.MqttOptions;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The MQTT client with which {@code doctor} sends test messages to itself. Its session ends with its connection. Not
 * thread-safe.
 */
final class DoctorClient implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    /**
     * The time to wait for a SUBACK. It exceeds the default of {@code edge.subscribe-timeout}, so that the edge's
     * refusal and its reason arrive first.
     */
    private static final Duration SUBSCRIBE_TIMEOUT = Duration.ofSeconds(20);

    private static final int EXPIRY_SECONDS = 60;

    private final Mqtt5AsyncClient client;
    private final UserPropertyNames names;
    private final Set<String> received = ConcurrentHashMap.newKeySet();
    private final Object arrival = new Object();

    private DoctorClient(Mqtt5AsyncClient client, UserPropertyNames names) {
        this.names = names;
        this.client = client;
    }

    static DoctorClient connect(MqttOptions mqtt) throws Exception {
        DoctorClient doctor = new DoctorClient(mqtt.client().buildAsync(), mqtt.names());
        doctor.client.publishes(MqttGlobalPublishFilter.ALL, doctor::arrived);
        try {
            within(TIMEOUT, "CONNECT", doctor.client.connect());
            return doctor;
        } catch (Exception e) {
            doctor.close();
            throw e;
        }
    }

    /** Returns a new random topic name for test messages. */
    static String topic() {
        return TrackerTopics.DOCTOR + UUID.randomUUID();
    }

    void subscribe(String topic) throws Exception {
        subscribe(topic, Mqtt5UserProperties.builder().build());
    }

    void subscribe(String topic, String descriptor) throws Exception {
        subscribe(
                topic,
                Mqtt5UserProperties.builder()
                        .add(names.neighborhood(), descriptor)
                        .build());
    }

    private void subscribe(String topic, Mqtt5UserProperties properties) throws Exception {
        within(
                SUBSCRIBE_TIMEOUT,
                "SUBSCRIBE",
                client.subscribe(Mqtt5Subscribe.builder()
                        .topicFilter(topic)
                        .qos(MqttQos.AT_LEAST_ONCE)
                        .userProperties(properties)
                        .build()));
    }

    /**
     * Publishes a message about the entity, and returns whether this client receives that message within
     * {@code atMost}.
     */
    boolean roundTrip(String topic, String entity, Duration atMost) throws Exception {
        String payload = UUID.randomUUID().toString();
        long deadline = System.nanoTime() + atMost.toNanos();
        within(
                TIMEOUT,
                "PUBLISH",
                client.publish(Mqtt5Publish.builder()
                        .topic(topic)
                        .qos(MqttQos.AT_LEAST_ONCE)
                        .messageExpiryInterval(EXPIRY_SECONDS)
                        .payload(payload.getBytes(StandardCharsets.UTF_8))
                        .userProperties(Mqtt5UserProperties.builder()
                                .add(names.entity(), entity)
                                .build())
                        .build()));
        synchronized (arrival) {
            while (!received.contains(payload)) {
                long left = deadline - System.nanoTime();
                if (left <= 0) {
                    return false;
                }
                TimeUnit.NANOSECONDS.timedWait(arrival, left);
            }
        }
        return true;
    }

    private void arrived(Mqtt5Publish publish) {
        synchronized (arrival) {
            received.add(new String(publish.getPayloadAsBytes(), StandardCharsets.UTF_8));
            arrival.notifyAll();
        }
    }

    private static <T> T within(Duration timeout, String packet, CompletableFuture<T> answer) throws Exception {
        try {
            return answer.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new FailedException(packet + " was not answered within " + timeout.toSeconds() + " s");
        }
    }

    @Override
    public void close() {
        client.disconnect()
                .exceptionally(e -> null)
                .completeOnTimeout(null, TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
    }
}
