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
 * Acknowledges the PUBLISH packets of a connection in the order of their arrival (MQTT 5.0 §4.6), answers its PUBREL
 * packets, and holds the client to the edge's Receive Maximum (§4.9).
 *
 * <p>If Kafka fails to store a message, the client is disconnected. The client then sends that message and the later
 * ones again, which keeps their order. Confined to the connection's event loop.
 */
final class IncomingPublishes {

    private static final int PACKET_IDS = 65_535;
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    /** A written PUBLISH whose PUBACK or PUBREC has not been sent yet. */
    private record Unanswered(int packetId, int qos, long writtenAtNanos, CompletableFuture<Void> stored) {}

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

    /** Whether a PUBLISH is being written, which is not in {@link #unanswered} yet. */
    private boolean isWriting;

    /** Completes at the next answer, or at the end of the connection. */
    private CompletableFuture<Void> nextAnswer = DONE;

    // The latest write to each of the two producers.
    private CompletableFuture<Void> lastOfQos0Or1 = DONE;
    private CompletableFuture<Void> lastOfQos2 = DONE;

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
        if (unanswered.isEmpty() && !isWriting) {
            task.run();
        }
    }

    /** Returns whether no further PUBLISH may be written, because the connection is being closed. */
    boolean ignoresPublishes() {
        return ignoresPublishes;
    }

    void ignoreFurtherPublishes() {
        ignoresPublishes = true;
    }

    /**
     * Returns a future that is complete unless the PUBLISH must wait for the Receive Maximum. Ask again after the wait.
     *
     * <p>Some libraries ignore that limit, so a PUBLISH beyond it waits for an answer that is under way. Waiting cannot
     * help if all packet ids belong to QoS 2, because their PUBREL packets would be stuck behind the unread PUBLISH
     * packets. The client is disconnected then.
     */
    CompletableFuture<Void> spaceFor(Inbound.Publish publish) {
        if (publish.message().qos() == 0 || ignoresPublishes || !exceedsReceiveMaximum(publish.packetId())) {
            return DONE;
        }
        if (pendingReleases > 0 || unanswered.stream().anyMatch(earlier -> earlier.qos() == 1)) {
            nextAnswer = new CompletableFuture<>();
            return nextAnswer;
        }
        ignoresPublishes = true;
        disconnect.accept(
                ReasonCode.RECEIVE_MAXIMUM_EXCEEDED,
                "the client has more than " + EdgeConfig.RECEIVE_MAXIMUM + " unacknowledged messages of QoS 2");
        return DONE;
    }

    private boolean exceedsReceiveMaximum(int packetId) {
        if (isMqtt3 || !writer.isOpen()) {
            return false;
        }
        // A repeated PUBLISH of QoS 2 moves back from the incomplete messages to the unanswered ones.
        if (!incomplete.isEmpty()) {
            incomplete.remove(packetId);
        }
        return unanswered.size() + incomplete.size() >= EdgeConfig.RECEIVE_MAXIMUM;
    }

    /** Notes that a record of the next PUBLISH is being written, so that {@link #drain} waits for its answer. */
    void beginWriting() {
        isWriting = true;
    }

    /** Answers a PUBLISH whose records have been written, when they are stored and all earlier packets are answered. */
    void acknowledgeWhen(Inbound.Publish publish, CompletableFuture<Void> stored) {
        isWriting = false;
        int qos = publish.message().qos();
        if (!stored.isDone() && qos == 2) {
            lastOfQos2 = stored;
        } else if (!stored.isDone()) {
            lastOfQos0Or1 = stored;
        }
        if (qos == 0) {
            if (whenDrained != null && unanswered.isEmpty()) {
                whenDrained.run();
            }
            return;
        }
        CompletableFuture<Void> answerable = stored;
        if (stored.isCompletedExceptionally()) {
            if (!canAcknowledge(failureOf(stored))) {
                // The client will send this message again. Later messages are ignored, so that they cannot overtake it.
                ignoresPublishes = true;
            } else if (qos == 2 && !isMqtt3) {
                // After a PUBREC with an error, the client may reuse the packet id. The session may have stored that id
                // before a restart or a move, so the id is released first.
                answerable = intake.released(publish.packetId()).thenCompose(done -> stored);
            }
        }
        unanswered.add(new Unanswered(publish.packetId(), qos, loop.ticker().nanoTime(), answerable));
        if (unanswered.size() == 1) {
            answer();
        }
    }

    /** Returns a future that is done when the latest message of each QoS is stored or has failed. */
    CompletableFuture<?> lastWrites() {
        return CompletableFuture.allOf(lastOfQos0Or1, lastOfQos2);
    }

    /** Processes a PUBREL, and sends the PUBCOMP once the release is stored. */
    void release(int packetId) {
        if (++pendingReleases > PACKET_IDS) {
            throw new InvalidPacketException(
                    ReasonCode.QUOTA_EXCEEDED, "more PUBREL packets are waiting than there are packet ids");
        }
        var _ = intake.released(packetId)
                .thenRun(() -> writer.executeIfOpen(() -> {
                    pendingReleases--;
                    incomplete.remove(packetId);
                    writer.acknowledge(MqttMessageType.PUBCOMP, packetId, ReasonCode.SUCCESS, "", Map.of());
                    writer.flush();
                    nextAnswer.complete(null);
                }));
    }

    /**
     * Returns whether a failed PUBLISH is answered with a PUBACK or PUBREC, instead of a disconnect.
     *
     * <p>An MQTT 3 acknowledgement cannot carry an error, so a temporary refusal disconnects such a client. A permanent
     * refusal is acknowledged anyway, because the client would otherwise resend the message forever. A closed
     * connection cannot report a temporary refusal either.
     */
    private boolean canAcknowledge(Throwable failure) {
        return failure instanceof RefusedException refused
                && !(refused.reason().isRetriable() && (isMqtt3 || !writer.isOpen()));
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
            nextAnswer.complete(null);
        }
        writer.flush();
        if (!unanswered.isEmpty()) {
            var _ = unanswered.element().stored().whenComplete((done, failure) -> writer.executeIfOpen(this::answer));
            if (timer == null) {
                checkTimeout();
            }
        } else if (whenDrained != null && !isWriting) {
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
            long left =
                    oldest.writtenAtNanos() + timeout.toNanos() - loop.ticker().nanoTime();
            if (left > 0) {
                timer = loop.schedule(this::checkTimeout, left, TimeUnit.NANOSECONDS);
            } else {
                fail("timed out after " + timeout.toMillis() + " ms");
            }
        }
    }

    /** Ends the wait for the Receive Maximum, and cancels the timer, which would keep the connection in memory. */
    void close() {
        nextAnswer.complete(null);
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
