package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.event.Detected;
import io.hereabouts.bridge.runtime.ClientAttributes;
import io.hereabouts.bridge.runtime.EdgeLoop;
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
 * Reads the deliveries between the cursor of a restored session and the edge's consumer, and queues them for that
 * session. The client need not be connected, because copies are queued as offsets.
 *
 * <p>A session that has moved here first follows the deliveries of its old edge, which keeps the session's interests.
 * Once these interests are also active here, the old log is {@linkplain DeliveryLog#cut cut}: every later publication
 * is in this edge's log too. The session continues in this edge's log, and its watermarks remove the duplicates. Has no
 * I/O. Owned by the edge loop.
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
    private final ClientAttributes sessions;
    private final LongSupplier consumed;
    private final Map<EdgeId, Scan> scans = new LinkedHashMap<>();

    /** The sessions that cannot read yet, because the areas of their {@code ENTITY} geofences may be unknown. */
    private final Map<Outbox, Reader> unready = new LinkedHashMap<>();

    /**
     * The deliveries that the consumer has dispatched during a read of the edge's own log. Without them, a scan might
     * never reach a consumer that keeps moving. Null if no such read is under way, or if there were too many.
     */
    private @Nullable List<Routed> recent;

    /** @param consumed the offset that the edge's consumer has reached */
    CatchUp(
            DeliveryLog logs,
            Subscriptions subscriptions,
            Outboxes outboxes,
            ClientAttributes sessions,
            LongSupplier consumed) {
        this.edge = subscriptions.edge();
        this.logs = logs;
        this.subscriptions = subscriptions;
        this.outboxes = outboxes;
        this.sessions = sessions;
        this.consumed = consumed;
    }

    /** Adds a session whose subscriptions are already restored. The caller must then call {@link #advance}. */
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

    /** Remembers a delivery that the edge's consumer has just dispatched. */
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
            // Kafka has deleted the session's next records. Their recipients are unknown, so the gap counts as one.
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
     * Offers a delivery to the sessions that are catching up. Copies of shared subscriptions and of QoS 0 are skipped,
     * because the edge's consumer offers those. The exception is a session with events, which needs all deliveries in
     * one order: it gets QoS 0 here, unless its previous edge may have sent the copy.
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
