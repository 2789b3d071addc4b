package io.hereabouts.tracker.webhook;

import dev.failsafe.ExecutionContext;
import dev.failsafe.Failsafe;
import dev.failsafe.RetryPolicy;
import io.hereabouts.rules.webhook.WebhookProgress;
import io.hereabouts.rules.webhook.WebhookRule;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/**
 * Sends the {@link WebhookBacklog} of one partition. The events in its {@link RequestWindow} are sent at the same time,
 * except that an event waits for the earlier events of its entity. An event is retried until it has been delivered or
 * has become a dead letter. No method waits for the receiver. Thread-safe.
 */
final class PartitionSender {

    /** The offset to commit, with the progress that is committed as its metadata. */
    record Checkpoint(long offset, Optional<Integer> leaderEpoch, WebhookProgress progress) {}

    /** A negative delay makes Failsafe use the backoff. */
    private static final Duration USE_BACKOFF = Duration.ofSeconds(-1);

    private static final RetryPolicy<AttemptOutcome> RETRIES = RetryPolicy.<AttemptOutcome>builder()
            .handleResultIf(outcome -> outcome != null && outcome.kind() == AttemptOutcome.Kind.FAILED)
            .withMaxRetries(-1)
            .withBackoff(Duration.ofSeconds(1), Duration.ofSeconds(30))
            .withDelayFn(attempts -> Optional.ofNullable(attempts.getLastResult())
                    .flatMap(AttemptOutcome::retryAfter)
                    .orElse(USE_BACKOFF))
            .build();

    private final WebhookRule rule;
    private final WebhookBacklog backlog;
    private final RequestWindow window;
    private final WebhookTransport transport;
    private final WebhookMonitor monitor;
    private WebhookProgress progress;

    /** The attempts for each event in progress, by offset. Canceling a future ends the retries. */
    private final Map<Long, CompletableFuture<?>> attempts = new HashMap<>();

    /** The offsets of the events that have been sent, but stay in the backlog because an earlier event has not. */
    private final Set<Long> sent = new HashSet<>();

    /** The highest offset of an event that has been begun. */
    private long lastBegun = -1;

    /** No event after this offset may begin. */
    private long lastAllowed = Long.MAX_VALUE;

    /** Completes when all events up to {@link #lastAllowed} have been removed from the backlog. */
    private final CompletableFuture<Void> finished = new CompletableFuture<>();

    /**
     * Creates a sender, which begins when it is given events.
     *
     * @param progress the progress that the previous sender of the partition has committed
     */
    PartitionSender(
            WebhookRule rule,
            WebhookBacklog backlog,
            RequestWindow window,
            WebhookProgress progress,
            WebhookTransport transport,
            WebhookMonitor monitor) {
        this.rule = rule;
        this.backlog = backlog;
        this.window = window;
        this.progress = progress;
        this.transport = transport;
        this.monitor = monitor;
    }

    /** Adds the next events that the consumer has read and the webhook selects. */
    synchronized void add(List<ConsumerRecord<byte[], byte[]>> events, Optional<Integer> leaderEpoch) {
        leaderEpoch.ifPresent(backlog::onLeaderEpoch);
        events.forEach(backlog::add);
        sendNext();
    }

    /** See {@link WebhookBacklog#continueFrom}. */
    synchronized OffsetAndMetadata continueFrom(long position) {
        return new OffsetAndMetadata(backlog.continueFrom(position), backlog.leaderEpoch(), "");
    }

    /** See {@link WebhookBacklog#needsRecordsBefore}. */
    synchronized boolean needsRecordsBefore(long offset) {
        return backlog.needsRecordsBefore(offset);
    }

    /** See {@link WebhookBacklog#skipTo}. Reports the events that are lost. */
    synchronized void skipTo(long offset) {
        long lost = backlog.skipTo(offset);
        if (lost > 0) {
            String why = "Kafka has deleted up to " + lost + " unsent events, which were older than topics.retention";
            progress = progress.afterLoss(why, lost, System.currentTimeMillis());
            monitor.lost(lost, why);
        }
    }

    private void sendNext() {
        Set<ByteBuffer> busyEntities = new HashSet<>();
        for (ConsumerRecord<byte[], byte[]> event : backlog.oldest(window.size())) {
            if (event.offset() <= lastAllowed
                    && !sent.contains(event.offset())
                    && busyEntities.add(ByteBuffer.wrap(event.key()))
                    && !attempts.containsKey(event.offset())) {
                begin(event);
            }
        }
    }

    private void begin(ConsumerRecord<byte[], byte[]> event) {
        CompletableFuture<AttemptOutcome> outcome = Failsafe.with(RETRIES)
                .with(transport.threads())
                .getStageAsync((ExecutionContext<AttemptOutcome> context) -> attempt(event, context.isFirstAttempt()));
        attempts.put(event.offset(), outcome);
        lastBegun = Math.max(lastBegun, event.offset());
        // The callback is asynchronous because Failsafe holds a lock while it completes its future.
        var _ = outcome.thenRunAsync(() -> onSent(event.offset()), transport.threads());
    }

    private CompletableFuture<AttemptOutcome> attempt(ConsumerRecord<byte[], byte[]> event, boolean isFirst) {
        long start = System.nanoTime();
        return transport
                .send(rule, event)
                .thenApply(outcome -> note(outcome, isFirst, Duration.ofNanos(System.nanoTime() - start)));
    }

    private synchronized AttemptOutcome note(AttemptOutcome outcome, boolean isFirstAttempt, Duration took) {
        window.onAttempt(outcome.kind(), took, backlog.size() - sent.size());
        long now = System.currentTimeMillis();
        progress = switch (outcome.kind()) {
            case DELIVERED -> progress.afterDelivery(now);
            case REFUSED -> progress.afterRefusal(outcome.detail(), now);
            // One failure is no outage: a receiver may close an idle connection just as a request is sent.
            case FAILED -> progress.afterFailure(outcome.detail(), /* isLasting= */ !isFirstAttempt, now);
        };
        monitor.attempted(outcome);
        return outcome;
    }

    private synchronized void onSent(long offset) {
        attempts.remove(offset);
        sent.add(offset);
        while (sent.remove(backlog.offset())) {
            backlog.removeFirst();
        }
        sendNext();
        if (backlog.offset() > lastAllowed) {
            finished.complete(null);
        }
    }

    synchronized Checkpoint checkpoint() {
        ConsumerRecord<byte[], byte[]> first = backlog.first();
        return new Checkpoint(
                backlog.offset(),
                backlog.leaderEpoch(),
                progress.withBacklog(backlog.size() - sent.size(), first == null ? 0 : first.timestamp()));
    }

    /**
     * Begins no event after those that have been begun. The returned future completes when all events up to these have
     * been sent, or at once if the receiver is failing. Waiting for it avoids duplicates.
     */
    synchronized CompletableFuture<?> finish() {
        lastAllowed = lastBegun;
        return progress.failing() || attempts.isEmpty() ? CompletableFuture.completedFuture(null) : finished;
    }

    /** Ends all retries, and begins no further event. A request that is in progress is not aborted. */
    void cancel() {
        List<CompletableFuture<?>> inProgress;
        synchronized (this) {
            lastAllowed = -1;
            inProgress = List.copyOf(attempts.values());
        }
        // Failsafe takes its own lock here, which it may hold while it waits for the lock of this object.
        inProgress.forEach(each -> each.cancel(false));
    }
}
