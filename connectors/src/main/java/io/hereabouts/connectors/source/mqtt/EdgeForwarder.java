package io.hereabouts.connectors.source.mqtt;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.datatypes.MqttUtf8String;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperty;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5DisconnectException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishResult;
import com.hivemq.client.mqtt.mqtt5.message.publish.puback.Mqtt5PubAckReasonCode;
import io.hereabouts.model.text.Excerpt;
import io.hereabouts.runtime.mqtt.MqttFailures;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.DecodedSize;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the messages of another broker to an edge, in order and at QoS 1. A message is acknowledged to the broker
 * when the edge has accepted it, or has refused it for good. After any other failure it stays in the broker's session.
 * Thread-safe.
 *
 * <p>After a failure, as many messages as have failed are sent one at a time. A message that is refused again is
 * therefore not overtaken again, and a message for which the edge closes the connection can be identified.
 */
final class EdgeForwarder {

    private static final Logger LOG = LoggerFactory.getLogger(EdgeForwarder.class);
    private static final Duration WARNING_INTERVAL = Duration.ofSeconds(1);
    private static final int MAX_LOGGED_CHARACTERS = 500;
    private static final CompletableFuture<?> SETTLED = CompletableFuture.completedFuture(null);

    /**
     * The limit on the memory of the messages that are not acknowledged yet. This buffer keeps the caller's network
     * thread free to send acknowledgements while the edge is slow.
     */
    private static final int BUFFER_BYTES = 64_000_000;

    /** An estimate of the memory of a message in addition to its packet. */
    private static final int OVERHEAD_BYTES = 600;

    /** The limit on the bytes of the messages that the edge has not answered yet. */
    private static final int WINDOW_BYTES = 16_000_000;

    /** Each message counts as at least this size, so that the window does not exceed an edge's Receive Maximum. */
    private static final int MIN_BYTES = WINDOW_BYTES / 1_000;

    /** An upper bound on the bytes of a PUBLISH that do not belong to a string or to binary data. */
    private static final int HEADER_BYTES = 32;

    /** The bytes of a user property besides its name and its value. */
    private static final int PROPERTY_BYTES = 5;

    /** The reason codes with which a receiver closes the connection because of the content of a PUBLISH. */
    private static final Set<Mqtt5DisconnectReasonCode> INVALID_PUBLISH = Set.of(
            Mqtt5DisconnectReasonCode.MALFORMED_PACKET,
            Mqtt5DisconnectReasonCode.PROTOCOL_ERROR,
            Mqtt5DisconnectReasonCode.TOPIC_NAME_INVALID,
            Mqtt5DisconnectReasonCode.PAYLOAD_FORMAT_INVALID,
            Mqtt5DisconnectReasonCode.PACKET_TOO_LARGE);

    /** The single thread that waits for the window. It ends after a minute without work. */
    private final Executor sender = new ThreadPoolExecutor(
            0, 1, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(), DaemonThreads.named("hereabouts-source-edge"));

    private final Semaphore buffer = new Semaphore(BUFFER_BYTES);
    private final Semaphore window = new Semaphore(WINDOW_BYTES);
    private final AtomicInteger toSendAlone = new AtomicInteger();
    private final AtomicInteger inFlight = new AtomicInteger();
    private final DeviceProperties properties;
    private final Counter published;
    private final Counter refused;

    private long nextWarningNanos = System.nanoTime();

    /** Completes when all messages so far are settled. Only the sender thread uses this field. */
    private CompletableFuture<?> allSettled = SETTLED;

    EdgeForwarder(DeviceProperties properties, MeterRegistry metrics) {
        this.properties = properties;
        this.published = metrics.counter("hereabouts.source.published");
        this.refused = metrics.counter("hereabouts.source.refused");
        metrics.gauge("hereabouts.source.in.flight", inFlight);
    }

    /**
     * Queues a message for publishing, and blocks while the buffer is full.
     *
     * @param interruption is completed with the reason if the message must be sent again. Once it is complete, this
     *     method sends nothing.
     */
    void forward(
            Mqtt5Publish message, Runnable acknowledge, Mqtt5AsyncClient edge, CompletableFuture<String> interruption) {
        int propertyMemory = DecodedSize.USER_PROPERTY_BYTES
                * message.getUserProperties().asList().size();
        int memory = Math.min(BUFFER_BYTES, packetSize(message) + OVERHEAD_BYTES + propertyMemory);
        buffer.acquireUninterruptibly(memory);
        sender.execute(() -> {
            CompletableFuture<?> settled = SETTLED;
            try {
                settled = send(message, acknowledge, edge, interruption);
            } catch (RuntimeException e) {
                interruption.complete("failed to publish a message: " + e);
            }
            // The library keeps even a skipped message in memory until all earlier messages are acknowledged.
            allSettled = CompletableFuture.allOf(allSettled, settled).handle((done, failure) -> {
                buffer.release(memory);
                return null;
            });
        });
    }

    private CompletableFuture<?> send(
            Mqtt5Publish received,
            Runnable acknowledge,
            Mqtt5AsyncClient edge,
            CompletableFuture<String> interruption) {
        String topic = received.getTopic().toString();
        if (topic.equals(PublishScreen.SKIPPED)) {
            acknowledge.run();
            return SETTLED;
        }
        Mqtt5Publish message;
        try {
            message = received.extend()
                    .qos(MqttQos.AT_LEAST_ONCE)
                    .userProperties(properties.of(received))
                    .build();
        } catch (IllegalArgumentException e) {
            refuse(topic, String.valueOf(e.getMessage()));
            acknowledge.run();
            return SETTLED;
        }
        int size = packetSize(message);
        int limit = edge.getConfig()
                .getConnectionConfig()
                .map(connection -> connection.getRestrictionsForClient().getSendMaximumPacketSize())
                .orElse(Integer.MAX_VALUE);
        if (topic.equals("hereabouts/location")) {
            refuse(topic, "it would set the location of all devices behind the source");
            acknowledge.run();
            return SETTLED;
        }
        if (message.getUserProperties().asList().size() > DecodedSize.MAX_SENT_USER_PROPERTIES) {
            refuse(topic, "with the mark of a will, it has too many user properties");
            acknowledge.run();
            return SETTLED;
        }
        // The library would remove the user properties of such a message to make it fit.
        if (size > limit) {
            refuse(topic, "it has about " + size + " bytes, and mqtt.max-packet is " + limit);
            acknowledge.run();
            return SETTLED;
        }
        boolean isAlone = toSendAlone.get() > 0;
        int cost = isAlone ? WINDOW_BYTES : Math.clamp(size, MIN_BYTES, WINDOW_BYTES);
        window.acquireUninterruptibly(cost);
        if (interruption.isDone()) {
            window.release(cost);
            return SETTLED;
        }
        inFlight.incrementAndGet();
        return publish(message, edge).whenComplete((result, thrown) -> {
            Throwable error =
                    result == null ? thrown.getCause() : result.getError().orElse(null);
            if (settle(message, error, isAlone)) {
                acknowledge.run();
            } else {
                String reason = MqttFailures.of(Objects.requireNonNull(error));
                interruption.complete("the edge has not accepted a message: " + reason);
            }
            inFlight.decrementAndGet();
            window.release(cost);
        });
    }

    /**
     * Drops RETAIN if the edge's retained memory is full, because that does not pass, and would stop the whole feed.
     * After an outage of Kafka, which has the same reason code, RETAIN must be kept.
     */
    private static CompletableFuture<Mqtt5PublishResult> publish(Mqtt5Publish message, Mqtt5AsyncClient edge) {
        return edge.publish(message)
                .exceptionallyCompose(failure -> isRetainedFull(failure)
                        ? edge.publish(message.extend().retain(false).build())
                        : CompletableFuture.failedFuture(failure));
    }

    private static boolean isRetainedFull(Throwable failure) {
        return failure instanceof Mqtt5PubAckException refusal
                && refusal.getMqttMessage().getUserProperties().asList().stream()
                        .anyMatch(property -> property.getName().toString().equals(UserPropertyNames.RETAINED_FULL));
    }

    private static int packetSize(Mqtt5Publish message) {
        int size = HEADER_BYTES
                + bytes(message.getTopic())
                + message.getPayload().map(ByteBuffer::remaining).orElse(0)
                + message.getCorrelationData().map(ByteBuffer::remaining).orElse(0)
                + message.getContentType().map(EdgeForwarder::bytes).orElse(0)
                + message.getResponseTopic().map(EdgeForwarder::bytes).orElse(0);
        for (Mqtt5UserProperty property : message.getUserProperties().asList()) {
            size += PROPERTY_BYTES + bytes(property.getName()) + bytes(property.getValue());
        }
        return size;
    }

    private static int bytes(MqttUtf8String text) {
        return text.toByteBuffer().remaining();
    }

    /** Counts the edge's answer to a message, and returns whether that answer is final. */
    private boolean settle(Mqtt5Publish message, @Nullable Throwable error, boolean isAlone) {
        if (error == null) {
            published.increment();
        } else if (error instanceof Mqtt5PubAckException answer
                && answer.getMqttMessage().getReasonCode() != Mqtt5PubAckReasonCode.QUOTA_EXCEEDED) {
            refuse(message.getTopic().toString(), "the edge answered " + MqttFailures.of(answer));
        } else if (isAlone
                && error.getCause() instanceof Mqtt5DisconnectException answer
                && INVALID_PUBLISH.contains(answer.getMqttMessage().getReasonCode())) {
            refuse(message.getTopic().toString(), "the edge answered " + MqttFailures.of(answer));
        } else {
            if (!isAlone) {
                toSendAlone.incrementAndGet();
            }
            return false;
        }
        if (isAlone) {
            toSendAlone.updateAndGet(count -> Math.max(0, count - 1));
        }
        return true;
    }

    /** Counts and logs a message that is skipped. */
    synchronized void refuse(String topic, String reason) {
        refused.increment();
        if (System.nanoTime() - nextWarningNanos >= 0) {
            nextWarningNanos = System.nanoTime() + WARNING_INTERVAL.toNanos();
            LOG.warn("Skipped a message on {}: {}; {} skipped so far", printable(topic), printable(reason), (long)
                    refused.count());
        }
    }

    /** Keeps a text that the other broker has chosen from forging or flooding the lines of the log. */
    static String printable(String text) {
        return Excerpt.of(text, MAX_LOGGED_CHARACTERS).replaceAll("\\p{Cc}", "?");
    }

    /** Waits until the edge has answered all messages in flight, or until the timeout. */
    void awaitAnswers(Duration timeout) throws InterruptedException {
        if (window.tryAcquire(WINDOW_BYTES, timeout.toMillis(), TimeUnit.MILLISECONDS)) {
            window.release(WINDOW_BYTES);
        }
    }
}
