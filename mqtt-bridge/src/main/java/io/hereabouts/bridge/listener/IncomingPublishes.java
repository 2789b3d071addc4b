package io.hereabouts.bridge.listener;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.connection.PublishIntake;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes the PUBLISH and PUBREL packets of a connection to the edge, and acknowledges the PUBLISH packets in the order
 * of their arrival (MQTT 5.0 §4.6). Enforces the edge's Receive Maximum (§4.9).
 *
 * <p>If Kafka fails to store a message, the client is disconnected. The client then sends that message and the later
 * ones again, which keeps their order. Confined to the connection's event loop.
 */
final class IncomingPublishes {

    private static final int PACKET_IDS = 65_535;

    /** A received PUBLISH whose PUBACK or PUBREC has not been sent yet. */
    private record Unanswered(int packetId, int qos, long receivedAtNanos, CompletableFuture<Void> stored) {}

    private final EventExecutor loop;
    private final ConnectionWriter writer;
    private final PublishIntake intake;
    private final boolean isMqtt3;
    private final Duration timeout;
    private final BiConsumer<ReasonCode, String> disconnect;
    private final Deque<Unanswered> unanswered = new ArrayDeque<>(2);

    /** The packet ids of QoS 2 between their PUBREC and their PUBCOMP. They count against the Receive Maximum. */
    private final Set<Integer> incomplete = new HashSet<>(0);

    private @Nullable Runnable whenDrained;
    private boolean ignoresPublishes;
    private @Nullable Future<?> timer;
    private int pendingReleases;

    /** @param timeout how long a PUBLISH may wait for Kafka's acknowledgement before the client is disconnected */
    IncomingPublishes(
            EventExecutor loop,
            ConnectionWriter writer,
            PublishIntake intake,
            boolean isMqtt3,
            Duration timeout,
            BiConsumer<ReasonCode, String> disconnect) {
        this.loop = loop;
        this.writer = writer;
        this.intake = intake;
        this.isMqtt3 = isMqtt3;
        this.timeout = timeout;
        this.disconnect = disconnect;
    }

    /** Ignores further PUBLISH packets, and runs the task when all earlier ones are acknowledged. */
    void drain(Runnable task) {
        ignoresPublishes = true;
        whenDrained = task;
        if (unanswered.isEmpty()) {
            task.run();
        }
    }

    /** Returns whether the next PUBLISH must wait until its payload has been read. If so, {@code retry} runs then. */
    boolean delays(Inbound.Publish publish, Runnable retry) {
        CompletableFuture<Void> prepared = intake.prepare(publish.message());
        if (prepared.isDone()) {
            return false;
        }
        var unused = prepared.whenComplete((done, failure) -> writer.executeIfOpen(retry));
        return true;
    }

    void receive(Inbound.Publish publish) {
        if (ignoresPublishes) {
            drop(publish);
            return;
        }
        int qos = publish.message().qos();
        if (qos > 0 && exceedsReceiveMaximum(publish.packetId())) {
            ignoresPublishes = true;
            disconnect.accept(
                    ReasonCode.RECEIVE_MAXIMUM_EXCEEDED,
                    "the client has more than " + EdgeConfig.RECEIVE_MAXIMUM + " unacknowledged messages");
            return;
        }
        CompletableFuture<Void> stored = intake.received(publish.packetId(), publish.message());
        if (qos == 0) {
            return;
        }
        // After a failure that ends the connection, the client will send this message again. Later messages are
        // ignored, so that they cannot overtake it.
        ignoresPublishes |= stored.isCompletedExceptionally() && !canAcknowledge(failureOf(stored));
        unanswered.add(new Unanswered(publish.packetId(), qos, loop.ticker().nanoTime(), stored));
        if (unanswered.size() == 1) {
            answer();
        }
    }

    /**
     * Discards a PUBLISH of a connection that is closing. Only a message of QoS 0 counts as dropped. Any other is not
     * acknowledged, so the client can send it again.
     */
    void drop(Inbound.Publish publish) {
        if (publish.message().qos() == 0) {
            intake.dropped();
        }
    }

    private boolean exceedsReceiveMaximum(int packetId) {
        if (isMqtt3) {
            return false;
        }
        // A repeated PUBLISH of QoS 2 moves back from the incomplete messages to the unanswered ones.
        if (!incomplete.isEmpty()) {
            incomplete.remove(packetId);
        }
        return unanswered.size() + incomplete.size() >= EdgeConfig.RECEIVE_MAXIMUM;
    }

    /** Processes a PUBREL, and sends the PUBCOMP once the release is stored. */
    void release(int packetId) {
        if (++pendingReleases > PACKET_IDS) {
            throw new InvalidPacketException(
                    ReasonCode.QUOTA_EXCEEDED, "more PUBREL packets are waiting than there are packet ids");
        }
        var unused = intake.released(packetId)
                .thenRun(() -> writer.executeIfOpen(() -> {
                    pendingReleases--;
                    incomplete.remove(packetId);
                    writer.acknowledge(MqttMessageType.PUBCOMP, packetId, ReasonCode.SUCCESS, "", Map.of());
                    writer.flush();
                }));
    }

    /**
     * Returns whether a failed PUBLISH is answered with a PUBACK or PUBREC, instead of a disconnect.
     *
     * <p>An MQTT 3 acknowledgement cannot carry an error, so a temporary refusal disconnects such a client. A permanent
     * refusal is acknowledged anyway, because the client would otherwise resend the message forever.
     */
    private boolean canAcknowledge(Throwable failure) {
        return failure instanceof RefusedException refused
                && !(isMqtt3 && refused.reason().isRetriable());
    }

    /**
     * Writes the acknowledgements that are ready, in order. If a PUBLISH is still pending, arranges to run again when
     * that PUBLISH completes.
     */
    private void answer() {
        if (!writer.isOpen()) {
            return;
        }
        while (!unanswered.isEmpty() && unanswered.element().stored().isDone()) {
            write(unanswered.remove());
        }
        writer.flush();
        if (!unanswered.isEmpty()) {
            var unused =
                    unanswered.element().stored().whenComplete((done, failure) -> writer.executeIfOpen(this::answer));
            if (timer == null) {
                checkTimeout();
            }
        } else if (whenDrained != null) {
            whenDrained.run();
        }
    }

    private void write(Unanswered publish) {
        ReasonCode code = ReasonCode.SUCCESS;
        String reason = "";
        Map<String, String> properties = Map.of();
        if (publish.stored().isCompletedExceptionally()) {
            Throwable failure = failureOf(publish.stored());
            reason = Objects.requireNonNullElse(
                    failure.getMessage(), failure.getClass().getSimpleName());
            if (!canAcknowledge(failure)) {
                fail(reason);
                return;
            }
            RefusedException.Reason refusal = ((RefusedException) failure).reason();
            code = refusal.code();
            if (refusal == RefusedException.Reason.RETAINED_FULL) {
                properties = Map.of(UserPropertyNames.RETAINED_FULL, "true");
            }
        } else if (publish.qos() == 2 && !isMqtt3) {
            incomplete.add(publish.packetId());
        }
        writer.acknowledge(
                publish.qos() == 1 ? MqttMessageType.PUBACK : MqttMessageType.PUBREC,
                publish.packetId(),
                code,
                reason,
                properties);
    }

    private void checkTimeout() {
        Unanswered oldest = unanswered.peek();
        timer = null;
        if (oldest != null && !oldest.stored().isDone() && writer.isOpen()) {
            // The timeout is postponed while derived publications wait for the rate limit or for backpressure.
            long left = !intake.sent().isDone()
                    ? timeout.toNanos()
                    : oldest.receivedAtNanos()
                            + timeout.toNanos()
                            - loop.ticker().nanoTime();
            if (left > 0) {
                timer = loop.schedule(this::checkTimeout, left, TimeUnit.NANOSECONDS);
            } else {
                fail("timed out after " + timeout.toMillis() + " ms");
            }
        }
    }

    /** Runs a task when all messages have been passed to the producer, or else after the timeout. */
    void afterSending(Runnable task) {
        if (intake.sent().isDone()) {
            task.run();
        } else {
            var unused = intake.sent()
                    .copy()
                    .completeOnTimeout(null, timeout.toNanos(), TimeUnit.NANOSECONDS)
                    .thenRunAsync(task, loop);
        }
    }

    /** Cancels the timer, which would keep a closed connection in memory. */
    void cancelTimeout() {
        if (timer != null) {
            timer.cancel(false);
        }
    }

    private void fail(String cause) {
        unanswered.clear();
        ignoresPublishes = true;
        disconnect.accept(ReasonCode.QUOTA_EXCEEDED, "Kafka has not acknowledged the PUBLISH: " + cause);
    }

    private static Throwable failureOf(CompletableFuture<Void> failed) {
        Throwable failure = failed.handle((done, thrown) -> thrown).join();
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
