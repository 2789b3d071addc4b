package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.event.Detected;
import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.runtime.ClientAttributes;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Feeds the outboxes of an edge's sessions from its deliveries: deduplicates them and fans them out. Never waits for a
 * client. Has no I/O; time is an argument in milliseconds since 1970. Owned by the edge loop.
 */
public final class DeliveryDispatcher {

    /**
     * The position at which the edge's consumer begins.
     *
     * @param endOffset the end of the log when the edge started; only restored sessions get earlier records
     */
    public record Start(LogPosition position, long endOffset) {}

    private final Subscriptions subscriptions;
    private final Outboxes outboxes;
    private final DeliveryLog logs;
    private final List<DeliveryInterceptor> interceptors;
    private final CatchUp catchUp;
    private final Watermarks watermarks;
    private long startOffset;
    private volatile LogPosition position;

    public DeliveryDispatcher(
            ClientAttributes sessions,
            Subscriptions subscriptions,
            Outboxes outboxes,
            DeliveryLog logs,
            List<DeliveryInterceptor> interceptors,
            Start start) {

        this.subscriptions = subscriptions;
        this.outboxes = outboxes;
        this.logs = logs;
        this.interceptors = List.copyOf(interceptors);
        this.catchUp = new CatchUp(
                logs, subscriptions, outboxes, sessions, () -> position().offset());
        this.watermarks = start.position().watermarks().copy();
        this.startOffset = start.endOffset();
        this.position = start.position();
    }

    /** The position before which all records have been dispatched. Thread-safe. */
    public LogPosition position() {
        return position;
    }

    public Outboxes outboxes() {
        return outboxes;
    }

    public Events events() {
        return outboxes.fanOut.events;
    }

    /** The offset up to which the outbox has been offered its copies. */
    public long offsetOf(Outbox outbox) {
        return outbox.progress.position(position).offset();
    }

    public DeliveryLog logs() {
        return logs;
    }

    /** Dispatches the next delivery; {@link #dispatchedUpTo} has to follow before anything else happens. */
    public void dispatch(Routed routed, long now) {
        Delivery delivery = routed.delivery();
        if (!subscriptions.accept(delivery.getGeneration(), delivery.getPartition(), delivery.getOwner())) {
            outboxes.metrics.ignored("fenced_owner");
            return;
        }
        if (!watermarks.advance(delivery)) {
            outboxes.metrics.duplicate();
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
                outboxes.fanOut.detectLive(handles, routed, client -> isNext(outboxes.of(client), routed));
        List<Recipient> recipients = outboxes.fanOut.expand(handles, routed.message(), included, events);
        if (recipients.isEmpty() && handles.size() == delivery.getHandles().size()) {
            outboxes.metrics.ignored("no_subscription");
        }
        for (Recipient recipient : recipients) {
            Outbox outbox = outboxes.of(recipient.client());
            if (outbox == null || !isFor(outbox, recipient, routed)) {
                continue;
            }
            if (recipient.qos() == 0 && (!isOfThisRun || mayBeIncomplete(outbox, recipient, routed))) {
                // QoS 0 is delivered at most once, and an earlier run or the catch-up may deliver this copy too.
                outboxes.dropped(recipient.client(), 0, DropReason.OFFLINE);
            } else {
                outboxes.offer(outbox, recipient, routed.ref(), routed.message(), now);
            }
        }
        catchUp.dispatched(routed);
    }

    private static boolean isFor(Outbox outbox, Recipient recipient, Routed routed) {
        if (recipient.group() != null) {
            return true;
        }
        if (recipient.qos() == 0 && !outbox.detectsEvents()) {
            return outbox.progress.acceptsLive(routed);
        }
        return isNext(outbox, routed);
    }

    /**
     * Whether routers may have left out a subscription of a session that has moved here, because its CONNACK has not
     * waited for that interest. The copy would then lack the subscription's name, identifier and QoS.
     */
    private boolean mayBeIncomplete(Outbox outbox, Recipient recipient, Routed routed) {
        return !outbox.progress.edge.equals(position.edge())
                && recipient.group() == null
                && !subscriptions.areSettled(
                        outbox.client, routed.message().publication().getTopic());
    }

    private static boolean isNext(@Nullable Outbox outbox, Routed routed) {
        return outbox != null && !outbox.isCatchingUp() && outbox.progress.accept(routed);
    }

    /** Ends a batch of records. */
    public void dispatchedUpTo(long offset) {
        position = new LogPosition(position.edge(), offset, watermarks.copy());
        outboxes.flush();
    }

    /** Kafka has deleted records before they were read; the consumer goes on at this offset. */
    void gap(long offset) {
        outboxes.metrics.dropped(DropReason.RETENTION, 1);
        boolean wasRecreated = offset < position.offset();
        outboxes.reportGap(outbox -> (wasRecreated || outbox.progress.offset < offset)
                && subscriptions.table().countOf(outbox.client) > 0);
        if (wasRecreated) {
            startOffset = 0;
            outboxes.rewind(position.edge());
            catchUp.rewind();
        }
        dispatchedUpTo(offset);
    }

    /** Lets restored sessions catch up. To be called periodically. */
    public void catchUp() {
        catchUp.advance();
    }

    /**
     * The lowest offset of the edge's deliveries that is needed although no stored cursor says so. A session that ends
     * with its connection has no cursor, and the cursor of a session that is moving here names another edge.
     */
    public long lowestNeeded() {
        return Math.min(
                catchUp.lowestNeeded(),
                outboxes.lowestUnstoredOffsetIn(logs.of(position.edge()).topic()));
    }

    /** Creates the outbox of a new session. */
    public Outbox open(String client) {
        long from = Math.max(startOffset, position.offset());
        Outbox outbox = new Outbox(client, new Progress(position.edge(), from, null), outboxes);
        outboxes.add(outbox);
        return outbox;
    }

    /**
     * Decodes the outbox of a stored session; it is either {@linkplain #resume resumed} or {@linkplain #end ended}.
     *
     * @param acknowledged the last checkpoint of the edge that has stored it; null if there is none
     */
    public Outbox decode(String client, StoredOutbox stored, @Nullable LogPosition acknowledged)
            throws UndecodableException {
        return stored.restore(client, acknowledged, outboxes);
    }

    /** Feeds a decoded outbox from now on. To be called after the session's subscriptions are restored. */
    public void resume(Outbox outbox) {
        outboxes.add(outbox);
        catchUp.add(outbox);
    }

    /** Encodes an outbox for storage; see {@link StoredOutbox#of}. */
    public StoredOutbox encode(Outbox outbox, boolean lagging) {
        return StoredOutbox.of(outbox, position, lagging, logs);
    }

    /**
     * Forgets the outbox of a session that continues at another edge.
     *
     * @return a task that gives the shared copies to other members; run it if the other edge has not got these copies
     */
    public Runnable remove(Outbox outbox) {
        catchUp.remove(outbox);
        return outboxes.remove(outbox);
    }

    /** Ends an outbox with its session; its copies are dropped or go to other members of their groups. */
    public void end(Outbox outbox) {
        catchUp.remove(outbox);
        outboxes.end(outbox);
    }
}
