package io.hereabouts.tracker.webhook;

import dev.failsafe.ExecutionContext;
import dev.failsafe.Failsafe;
import dev.failsafe.RetryPolicy;
import io.hereabouts.rules.webhook.WebhookProgress;
import io.hereabouts.rules.webhook.WebhookRule;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/**
 * Sends the {@link WebhookBacklog} of one partition, one event at a time, which keeps the events of each entity in
 * order. An event is retried until it has been delivered or has become a dead letter. No method waits for the receiver.
 * Thread-safe.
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
    private final WebhookTransport transport;
    private final WebhookMonitor monitor;
    private WebhookProgress progress;
    private boolean isSending;
    private boolean isStopped;

    /** The attempts to send the current event. Canceling this future ends the retries. */
    private volatile CompletableFuture<?> attempts = CompletableFuture.completedFuture(null);

    /** Completes when the current event has been removed from the backlog. */
    private CompletableFuture<?> sent = attempts;

    /**
     * Creates a sender, which begins when it is given events.
     *
     * @param progress the progress that the previous sender of the partition has committed
     */
    PartitionSender(
            WebhookRule rule,
            WebhookBacklog backlog,
            WebhookProgress progress,
            WebhookTransport transport,
            WebhookMonitor monitor) {
        this.rule = rule;
        this.backlog = backlog;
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
        ConsumerRecord<byte[], byte[]> event = backlog.first();
        if (event == null || isSending || isStopped) {
            return;
        }
        isSending = true;
        CompletableFuture<AttemptOutcome> outcome = Failsafe.with(RETRIES)
                .with(transport.threads())
                .getStageAsync((ExecutionContext<AttemptOutcome> context) -> attempt(event, context.isFirstAttempt()));
        attempts = outcome;
        // The callback is asynchronous because Failsafe holds a lock while it completes its future.
        sent = outcome.thenRunAsync(this::removeFirst, transport.threads());
    }

    private CompletableFuture<AttemptOutcome> attempt(ConsumerRecord<byte[], byte[]> event, boolean isFirst) {
        return transport.send(rule, event).thenApply(outcome -> note(outcome, isFirst));
    }

    private synchronized AttemptOutcome note(AttemptOutcome outcome, boolean isFirstAttempt) {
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

    private synchronized void removeFirst() {
        backlog.removeFirst();
        isSending = false;
        sendNext();
    }

    synchronized Checkpoint checkpoint() {
        ConsumerRecord<byte[], byte[]> first = backlog.first();
        return new Checkpoint(
                backlog.offset(),
                backlog.leaderEpoch(),
                progress.withBacklog(backlog.size(), first == null ? 0 : first.timestamp()));
    }

    /**
     * Begins no further event. The returned future completes when the current event has been sent, or at once if the
     * receiver is failing. Waiting for it avoids a duplicate.
     */
    synchronized CompletableFuture<?> finish() {
        isStopped = true;
        return progress.failing() ? CompletableFuture.completedFuture(null) : sent;
    }

    /** Ends the retries of the current event, after {@link #finish}. A request that is in progress is not aborted. */
    void cancel() {
        attempts.cancel(false);
    }
}
