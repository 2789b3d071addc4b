package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.event.Detected;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.subscription.Activations;
import io.hereabouts.bridge.subscription.AppliedPositions;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.truncation.Truncation;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.StoredRetainedGap;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates the deliveries that the edge's consumer reads, and queues a copy in the outbox of each matching session.
 * It also creates, restores and ends these outboxes.
 *
 * <p>The dispatcher never waits for a client, and does no I/O itself. Times are milliseconds since 1970. Owned by the
 * edge loop.
 */
public final class DeliveryDispatcher {

    /**
     * The position at which the edge's consumer begins.
     *
     * @param endOffset the end offset of the deliveries when the edge started; only restored sessions get the
     *     deliveries before it
     * @param validOffset the first offset that a log truncation has lost; the position's offset if none is lost
     */
    public record Start(LogPosition position, long endOffset, long validOffset) {
        public Start(LogPosition position, long endOffset) {
            this(position, endOffset, position.offset());
        }
    }

    private final Subscriptions subscriptions;
    private final AppliedPositions routers;
    private final FanOut fanOut;
    private final Outboxes outboxes;
    private final EdgeMetrics metrics;
    private final DeliveryLog logs;
    private final List<DeliveryInterceptor> interceptors;
    private final CatchUp catchUp;
    private final Watermarks watermarks;
    private long startOffset;

    /**
     * The highest offset of the deliveries that a session's stored cursor can have when the edge starts, unless Kafka
     * has truncated the log. This limit no longer applies once a batch has been dispatched.
     */
    private long highestRestorable;

    private volatile LogPosition position;
    private boolean hasRewound;

    public DeliveryDispatcher(
            ClientTable sessions,
            Subscriptions subscriptions,
            Activations activations,
            AppliedPositions routers,
            FanOut fanOut,
            Outboxes outboxes,
            EdgeMetrics metrics,
            DeliveryLog logs,
            List<DeliveryInterceptor> interceptors,
            Start start) {
        this.subscriptions = subscriptions;
        this.routers = routers;
        this.fanOut = fanOut;
        this.outboxes = outboxes;
        this.metrics = metrics;
        this.logs = logs;
        this.interceptors = List.copyOf(interceptors);
        this.catchUp = new CatchUp(
                logs,
                subscriptions,
                activations,
                fanOut,
                outboxes,
                sessions,
                this.interceptors,
                () -> position().offset());
        this.watermarks = start.position().watermarks().copy();
        this.startOffset = start.endOffset();
        this.position = start.position();
        long highestStored = position.leaderEpoch() == LogPosition.UNKNOWN_EPOCH
                ? Long.MAX_VALUE
                : Math.max(startOffset, position.offset());
        this.highestRestorable = start.validOffset() < position.offset() ? start.validOffset() : highestStored;
    }

    /** Returns the position before which all deliveries have been dispatched. Thread-safe. */
    public LogPosition position() {
        return position;
    }

    /** Returns the offset of the next delivery that the outbox's session has yet to process. */
    public long offsetOf(Outbox outbox) {
        return outbox.progress.position(position).offset();
    }

    public DeliveryLog logs() {
        return logs;
    }

    /**
     * Queues the copies of the next delivery, unless it is a duplicate or comes from a fenced router. After the last
     * delivery of a batch, call {@link #dispatchedUpTo} before any other task runs on the edge loop.
     */
    public void dispatch(Routed routed, long now) {
        Delivery delivery = routed.delivery();
        if (!routers.accept(delivery.getGeneration(), delivery.getPartition(), delivery.getOwner())) {
            metrics.ignored("fenced_owner");
            return;
        }
        if (!watermarks.advance(delivery)) {
            metrics.duplicate();
            return;
        }
        boolean isOfThisRun = routed.ref().offset() >= startOffset;
        List<Long> handles = delivery.getHandles();
        Predicate<Subscription> included = subscription -> true;
        for (DeliveryInterceptor interceptor : interceptors) {
            Predicate<Subscription> restriction = interceptor.restrict(routed, now);
            included = restriction == null ? included : included.and(restriction);
            handles = interceptor.intercept(
                    routed, handles, isOfThisRun && routed.message().hops() == 0, now);
        }
        List<Detected> events =
                fanOut.detectLive(handles, routed, client -> acceptsInOrder(outboxes.of(client), routed));
        outboxes.offerWaited(events, now);
        List<Recipient> recipients = fanOut.expand(handles, routed.message(), included, events);
        if (recipients.isEmpty() && handles.size() == delivery.getHandles().size()) {
            metrics.ignored("no_subscription");
        }
        for (Recipient recipient : recipients) {
            Outbox outbox = outboxes.of(recipient.client());
            if (outbox == null || !acceptsCopy(outbox, recipient, routed)) {
                continue;
            }
            if (recipient.qos() == 0 && (!isOfThisRun || mayBeIncomplete(outbox, recipient, routed))) {
                // The copy is dropped, because QoS 0 means at most once. The edge may have sent the copy before its
                // restart, or the catch-up may still send it.
                outboxes.dropped(recipient.client(), 0, DropReason.OFFLINE);
            } else {
                outboxes.offer(outbox, recipient, routed.ref(), routed.message(), now);
            }
        }
        catchUp.dispatched(routed);
    }

    /**
     * Queues the copies of a publication that is addressed to one client, and that no router has matched. Such a
     * publication is not deduplicated.
     */
    public void dispatchTo(String client, List<Long> handles, Routed routed, long now) {
        List<Detected> events = fanOut.detect(handles, routed, client::equals);
        outboxes.offerWaited(events, now);
        for (Recipient recipient : fanOut.expand(handles, routed.message(), any -> true, events)) {
            if (recipient.client().equals(client)) {
                outboxes.offer(recipient, routed.ref(), routed.message(), now);
            }
        }
    }

    /** Reports the events of the fixes that have waited in vain for a next fix. Must be called periodically. */
    public void releaseWaitingFixes() {
        long now = outboxes.now();
        outboxes.offerWaited(fanOut.releaseDue(now), now);
        outboxes.flush();
    }

    private static boolean acceptsCopy(Outbox outbox, Recipient recipient, Routed routed) {
        if (recipient.group() != null) {
            return true;
        }
        if (recipient.qos() == 0 && !outbox.detectsEvents()) {
            return outbox.progress.acceptsLive(routed);
        }
        return acceptsInOrder(outbox, routed);
    }

    /**
     * Returns whether the recipient may lack one of the client's matching subscriptions. That can happen after a
     * session has moved to this edge, while the interest of that subscription is not yet active here. The copy would
     * then lack the name, the Subscription Identifier and the QoS of that subscription.
     */
    private boolean mayBeIncomplete(Outbox outbox, Recipient recipient, Routed routed) {
        return !outbox.progress.edge.equals(position.edge())
                && recipient.group() == null
                && !subscriptions.areSettled(
                        outbox.client, routed.message().publication().getTopic());
    }

    private static boolean acceptsInOrder(@Nullable Outbox outbox, Routed routed) {
        return outbox != null && !outbox.isCatchingUp() && outbox.progress.accept(routed);
    }

    /** Ends a batch: advances {@link #position} to the offset, and sends the packets that the batch has produced. */
    public void dispatchedUpTo(long offset) {
        dispatchedUpTo(offset, LogPosition.UNKNOWN_EPOCH);
    }

    public void dispatchedUpTo(long offset, int leaderEpoch) {
        highestRestorable = Long.MAX_VALUE;
        position = new LogPosition(position.edge(), offset, leaderEpoch, watermarks.copy());
        outboxes.flush();
    }

    /**
     * Continues at {@code offset} after Kafka has deleted deliveries that the edge had not read, and reports a loss to
     * the affected sessions. An offset below the current position means that the log was truncated or recreated.
     */
    public void gap(long offset) {
        metrics.dropped(DropReason.RETENTION, 1);
        boolean isRewind = offset < position.offset();
        outboxes.reportGap(outbox -> (isRewind || outbox.progress.offset < offset)
                && subscriptions.table().countOf(outbox.client) > 0);
        if (isRewind) {
            startOffset = Math.min(startOffset, offset);
            outboxes.rewind(position.edge(), offset);
            catchUp.rewind(offset);
            hasRewound = true;
        }
        dispatchedUpTo(offset);
    }

    /** Returns whether a log truncation has moved the consumer back since the last call. */
    public boolean takeRewind() {
        boolean taken = hasRewound;
        hasRewound = false;
        return taken;
    }

    /** Tells the sessions that Kafka has lost records, as the record at this offset of the deliveries reports. */
    public void possibleLoss(long offset) {
        metrics.dropped(DropReason.LOST_IN_KAFKA, 1);
        outboxes.reportGap(outbox -> outbox.progress.offset <= offset);
        catchUp.possibleLoss();
        interceptors.forEach(DeliveryInterceptor::possibleLoss);
    }

    public Optional<Truncation> truncationBefore(Delivery delivery, TopicCatalogue topics) {
        return watermarks.truncationBefore(delivery, topics);
    }

    /** Starts reading the missed deliveries of restored sessions. Must be called periodically. */
    public void catchUp() {
        catchUp.advance();
    }

    /**
     * Returns the lowest offset of this edge's deliveries that a session needs although no stored cursor refers to it.
     * That concerns sessions that end with their connection, which have no cursor, and sessions that are moving here,
     * whose cursors still refer to the old edge, and fixes that wait. Returns {@link Long#MAX_VALUE} if there is none.
     */
    public long lowestNeeded() {
        String topic = logs.of(position.edge()).topic();
        return Math.min(
                Math.min(catchUp.lowestNeeded(), outboxes.lowestUnstoredOffsetIn(topic)),
                fanOut.events().lowestWaitingIn(topic));
    }

    /** Creates the outbox of a new session. */
    public Outbox open(String client) {
        long from = Math.max(startOffset, position.offset());
        Outbox outbox = outboxes.newOutbox(client, new SessionProgress(position.edge(), from, null));
        outboxes.add(outbox);
        return outbox;
    }

    /**
     * Decodes the outbox of a stored session. Pass the result to either {@link #resume} or {@link #end}.
     *
     * @param checkpoint see {@link StoredOutbox#restore}
     */
    public Outbox decode(String client, StoredOutbox stored, @Nullable LogPosition checkpoint)
            throws UndecodableException {
        return stored.restore(client, checkpoint, outboxes);
    }

    /**
     * Registers a decoded outbox, which then catches up on the deliveries that it has missed. The session's
     * subscriptions must be restored first.
     */
    public void resume(Outbox outbox) {
        if (outbox.progress.edge.equals(position.edge()) && outbox.progress.offset > highestRestorable) {
            // A cursor can be newer than the checkpoint, so a log truncation may concern only the cursor.
            outbox.progress.offset = Math.min(position.offset(), highestRestorable);
            outbox.countPossibleLoss();
        }
        outboxes.add(outbox);
        catchUp.add(outbox);
    }

    /**
     * Checks the log that a {@linkplain #resume resumed} outbox reads for a truncation.
     *
     * @param isRecovered whether this edge restores the outbox as it starts. Its consumer then checks its own log.
     */
    public void validate(Outbox outbox, Peers peers, boolean isRecovered) {
        EdgeId edge = outbox.progress.edge;
        if (!isRecovered || !edge.equals(position.edge())) {
            peers.checkpoint(edge.value())
                    .filter(last -> last.getReadLeaderEpoch() != LogPosition.UNKNOWN_EPOCH)
                    .ifPresent(last -> catchUp.validate(outbox, LogPosition.read(edge, last)));
        }
    }

    /** Returns whether the check that {@link #validate} has begun is still under way. */
    public boolean isValidating(Outbox outbox) {
        return catchUp.isValidating(outbox);
    }

    /** Encodes an outbox for storage; see {@link StoredOutbox#of}. */
    public StoredOutbox encode(Outbox outbox, boolean lagging, boolean isReleased) {
        StoredRetainedGap gap = interceptors.stream()
                .flatMap(each -> Stream.ofNullable(each.retainedGap(outbox.client)))
                .findAny()
                .orElse(null);
        return StoredOutbox.of(outbox, position, lagging, isReleased, logs, gap);
    }

    /**
     * Removes the outbox of a session that continues on another edge.
     *
     * @return a task that passes the outbox's copies of shared subscriptions to other members of their groups. Run it
     *     only if the other edge has not taken over these copies.
     */
    public Runnable remove(Outbox outbox) {
        catchUp.remove(outbox);
        return outboxes.remove(outbox);
    }

    /**
     * Removes the outbox of a session that has ended. Its copies of shared subscriptions are passed to other members of
     * their groups, and its other copies are dropped.
     *
     * @return the number of dropped copies of QoS 1 and 2
     */
    public int end(Outbox outbox) {
        catchUp.remove(outbox);
        return outboxes.end(outbox);
    }
}
