package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.event.Detected;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.SessionTable;
import io.hereabouts.bridge.subscription.AppliedPositions;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.mqtt.DropReason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Reads for restored sessions what lies between their cursor and the edge's consumer. That takes only the log, not the
 * client, since copies are queued by their offsets.
 *
 * <p>A session that has moved here follows the deliveries of its old edge, which keeps the interests for it. Once its
 * interests are active here as well, the old log is {@linkplain DeliveryLog#cut cut}: all that is routed later is in
 * this edge's log, too. The session goes on there, and its watermarks drop what it has had. Has no I/O. Owned by the
 * edge's thread.
 */
final class CatchUp {

    private static final long NOT_ASKED = Long.MAX_VALUE;
    private static final long ASKED = Long.MAX_VALUE - 1;
    private static final int MAX_RECENT = 10_000;

    private static final class Reader {
        final Outbox outbox;

        /** An offset of this edge's log from before the session's interests were active here. */
        final long resumeAt;

        long cut = NOT_ASKED;

        Reader(Outbox outbox, long resumeAt) {
            this.outbox = outbox;
            this.resumeAt = resumeAt;
        }
    }

    /** One pass over the log of an edge, for all sessions that follow it. */
    private static final class Scan {
        final Map<Outbox, Reader> readers = new LinkedHashMap<>();
        AppliedPositions owners = new AppliedPositions();
        long next;
        boolean reading;
    }

    private final EdgeId edge;
    private final DeliveryLog logs;
    private final Subscriptions subscriptions;
    private final Outboxes outboxes;
    private final SessionTable sessions;
    private final LongSupplier consumed;
    private final Map<EdgeId, Scan> scans = new LinkedHashMap<>();

    /** Those that may have to wait for the areas of their {@code ENTITY} geofences. */
    private final Map<Outbox, Reader> unready = new LinkedHashMap<>();

    /**
     * What the consumer has dispatched during a read of the edge's own log: without it, a scan might never reach a
     * consumer that moves on. Null without such a read, or if it is too much.
     */
    private @Nullable List<Routed> recent;

    /** @param consumed the offset that the edge's consumer has reached */
    CatchUp(
            DeliveryLog logs,
            Subscriptions subscriptions,
            Outboxes outboxes,
            SessionTable sessions,
            LongSupplier consumed) {
        this.edge = subscriptions.edge();
        this.logs = logs;
        this.subscriptions = subscriptions;
        this.outboxes = outboxes;
        this.sessions = sessions;
        this.consumed = consumed;
    }

    /** To be called after the session's subscriptions are restored; {@link #advance} has to follow. */
    void add(Outbox outbox) {
        sessions.catchingUp(outbox.client, true);
        outbox.progress.resumedAt = outboxes.clock.millis();
        unready.put(outbox, new Reader(outbox, consumed.getAsLong()));
    }

    private void follow(Reader reader) {
        scans.computeIfAbsent(reader.outbox.progress.edge, of -> new Scan())
                .readers
                .put(reader.outbox, reader);
    }

    void remove(Outbox outbox) {
        Scan scan = scans.get(outbox.progress.edge);
        if (unready.remove(outbox) != null || (scan != null && scan.readers.remove(outbox) != null)) {
            sessions.catchingUp(outbox.client, false);
        }
    }

    /** The lowest offset of this edge's log at which a session will go on after its cut. */
    long lowestNeeded() {
        return Stream.concat(
                        unready.values().stream(),
                        scans.values().stream().flatMap(scan -> scan.readers.values().stream()))
                .filter(reader -> !reader.outbox.progress.edge.equals(edge))
                .mapToLong(reader -> reader.resumeAt)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** The edge's consumer has dispatched a delivery. */
    void dispatched(Routed routed) {
        if (recent != null && recent.add(routed) && recent.size() > MAX_RECENT) {
            recent = null;
        }
    }

    /** Takes each session as far as it can go now. To be called periodically, and when interests have become active. */
    void advance() {
        for (Reader reader : List.copyOf(unready.values())) {
            if (subscriptions.table().ofClient(reader.outbox.client).stream().allMatch(subscriptions::isAreaKnown)) {
                unready.remove(reader.outbox);
                follow(reader);
            }
        }
        for (EdgeId other : List.copyOf(scans.keySet())) {
            if (!other.equals(edge)) {
                advance(other);
            }
        }
        advance(edge);
    }

    private void advance(EdgeId of) {
        Scan scan = scans.get(of);
        if (scan == null || scan.reading) {
            return;
        }
        scan.readers.values().removeIf(reader -> of.equals(edge) ? joinConsumer(reader.outbox) : passCut(reader));
        if (scan.readers.isEmpty()) {
            scans.remove(of);
            return;
        }
        long from = scan.readers.keySet().stream()
                .mapToLong(outbox -> outbox.progress.offset)
                .min()
                .orElseThrow();
        long consumedBefore = consumed.getAsLong();
        scan.reading = true;
        if (of.equals(edge)) {
            recent = new ArrayList<>();
        }
        EdgeLoop.watch(logs.read(logs.of(of), from).thenAccept(batch -> {
            scan.reading = false;
            apply(of, scan, from, batch);
            if (of.equals(edge)) {
                applyRecent(scan, consumedBefore);
            }
            outboxes.flush();
            if (batch.next() != from) {
                advance(of);
            }
        }));
    }

    private boolean joinConsumer(Outbox outbox) {
        if (outbox.progress.offset < consumed.getAsLong()) {
            return false;
        }
        outbox.progress.catchingUp = false;
        outbox.changed = true;
        sessions.catchingUp(outbox.client, false);
        return true;
    }

    /** Returns whether the reader has left its old edge's log for that of this edge. */
    private boolean passCut(Reader reader) {
        Outbox outbox = reader.outbox;
        if (subscriptions.table().countOf(outbox.client) == 0) {
            reader.cut = 0;
        } else if (reader.cut == NOT_ASKED && subscriptions.areSettled(outbox.client)) {
            reader.cut = ASKED;
            var unused = logs.cut(outbox.progress.edge).thenAccept(cut -> reader.cut = cut);
        }
        if (outbox.progress.offset < reader.cut) {
            return false;
        }
        outbox.progress.edge = edge;
        outbox.progress.offset = reader.resumeAt;
        outbox.changed = true;
        follow(reader);
        return true;
    }

    private void apply(EdgeId of, Scan scan, long from, DeliveryLog.Batch batch) {
        if (from != scan.next) {
            scan.owners = new AppliedPositions();
        }
        scan.next = batch.next();
        Set<Outbox> taking = new HashSet<>();
        for (Outbox outbox : scan.readers.keySet()) {
            Progress progress = outbox.progress;
            // Kafka has deleted what it was to read next, or the whole topic
            if (progress.offset >= from && progress.offset < Math.max(batch.from(), from + 1) && batch.from() != from) {
                outboxes.dropped(outbox.client, 1, DropReason.RETENTION);
                progress.offset = batch.from();
            }
            if (progress.offset >= batch.from()) {
                taking.add(outbox);
            }
        }
        for (ConsumerRecord<byte[], byte[]> record : batch.records()) {
            Routed.reread(logs.of(of), record, subscriptions.table()::hasAny).ifPresent(routed -> {
                Delivery delivery = routed.delivery();
                if (scan.owners.accept(delivery.getGeneration(), delivery.getPartition(), delivery.getOwner())) {
                    offer(routed, taking);
                }
            });
        }
        advanceTo(batch.next(), taking);
    }

    private void applyRecent(Scan scan, long consumedBefore) {
        List<Routed> missed = recent;
        recent = null;
        if (missed != null) {
            Set<Outbox> near = new HashSet<>(scan.readers.keySet());
            near.removeIf(outbox -> outbox.progress.offset < consumedBefore);
            missed.forEach(routed -> offer(routed, near));
            advanceTo(consumed.getAsLong(), near);
            scan.readers.keySet().removeIf(this::joinConsumer);
        }
    }

    private static void advanceTo(long offset, Set<Outbox> readers) {
        readers.forEach(outbox -> outbox.progress.offset = Math.max(outbox.progress.offset, offset));
    }

    /**
     * The members of groups are chosen by the consumer alone, and QoS 0 comes from there. But a session with events gets that
     * here too, if it cannot have had it.
     */
    private void offer(Routed routed, Set<Outbox> readers) {
        long now = outboxes.clock.millis();
        List<Long> handles = routed.delivery().getHandles();
        Predicate<String> reads = client -> readers.contains(outboxes.of(client));
        Map<String, Boolean> accepted = new HashMap<>();
        Predicate<String> isNew = client -> accepted.computeIfAbsent(
                client, first -> outboxOf(client).progress.accept(routed));
        List<Detected> events = outboxes.fanOut.detect(handles, routed, reads.and(isNew));
        for (Recipient recipient :
                outboxes.fanOut.expand(handles, routed.message(), each -> reads.test(each.client()), events)) {
            Outbox outbox = outboxOf(recipient.client());
            if (recipient.group() != null
                    || (recipient.qos() == 0 && !outbox.detectsEvents())
                    || !isNew.test(outbox.client)) {
                continue;
            }
            if (recipient.qos() == 0 && routed.ref().appendedAt() <= outbox.progress.resumedAt) {
                outboxes.dropped(outbox.client, 0, DropReason.OFFLINE);
            } else {
                outboxes.offer(outbox, recipient, routed.ref(), routed.message(), now);
            }
        }
    }

    private Outbox outboxOf(String reader) {
        return Objects.requireNonNull(outboxes.of(reader));
    }
}
