package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.event.Detected;
import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.subscription.Activations;
import io.hereabouts.bridge.subscription.AppliedPositions;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Queues the deliveries that restored sessions have missed. It reads an edge's log (its Kafka topic of deliveries) from
 * the stored offset of each session, until the session reaches the position of the edge's consumer. The client need not
 * be connected, because copies are queued as offsets.
 *
 * <p>A session that has moved to this edge first reads the log of its old edge, which keeps the session's interests for
 * now. Once these interests are also active here, the old log is {@linkplain DeliveryLog#cut cut} at an offset after
 * which every publication is in this edge's log too. At the cut, the session continues in this edge's log. Some
 * publications are in both logs, and the session's {@code Watermarks} remove these duplicates.
 *
 * <p>Sessions at the same offset form a {@link Cohort}, and share their reads. A sweep reads a log from its lowest
 * cohort on, and merges each cohort that it reaches. A session whose offset the sweep has already passed waits for the
 * next sweep. Reads alternate between the sweep and the cohort with the highest offset, so that new sessions do not
 * delay the sessions that are nearly done.
 *
 * <p>Does no I/O itself. Owned by the edge loop.
 */
final class CatchUp {

    private static final int MAX_RECENT = 10_000;

    /** The cohorts that read the deliveries of one edge, by offset, and the position of the sweep over them. */
    private static final class Scan {
        final NavigableMap<Long, Cohort> cohorts = new TreeMap<>();
        long sweepOffset = Long.MAX_VALUE;
        boolean reading;

        /**
         * Advances a cohort to an offset, and merges it with all cohorts that it passes or reaches. Returns the merged
         * cohort. The caller must first remove {@code cohort} from {@link #cohorts}.
         */
        Cohort moveTo(long offset, Cohort cohort) {
            long from = cohort.offset;
            cohort.offset = Math.max(from, offset);
            Collection<Cohort> reached =
                    cohorts.subMap(from, true, cohort.offset, true).values();
            Cohort merged = cohort;
            for (Cohort other : reached) {
                merged = merged.merge(other);
            }
            reached.clear();
            return merged;
        }
    }

    private final EdgeId edge;
    private final DeliveryLog logs;
    private final Subscriptions subscriptions;
    private final Activations activations;
    private final FanOut fanOut;
    private final Events events;
    private final Outboxes outboxes;
    private final ClientTable sessions;
    private final List<DeliveryInterceptor> interceptors;
    private final LongSupplier consumed;
    private final Map<EdgeId, Scan> scans = new LinkedHashMap<>();

    /**
     * For each session that still reads its old edge's deliveries, the offset at which it will continue in this edge's
     * deliveries. The offset was taken before the session's interests were active here, so all deliveries for these
     * interests come after it.
     */
    private final Map<Outbox, Long> resumeAt = new HashMap<>();

    /**
     * The clients whose sessions {@link #advance} has to examine, because the session was just added, or because its
     * geofence areas or its interests may have become ready.
     */
    private final Deque<String> woken = new ArrayDeque<>();

    /** The sessions that read nothing until their log has been checked for a truncation. */
    private final Set<Outbox> unvalidated = new HashSet<>();

    /** The checks that are under way, by edge, offset and leader epoch. Sessions from the same edge share a check. */
    private final Map<List<Object>, CompletableFuture<Long>> validations = new HashMap<>();

    private final Consumer<String> wake = woken::add;

    /**
     * The deliveries that the edge's consumer has dispatched while a read of this edge's own log was under way. They
     * are appended to the result of that read, because a session might otherwise never reach a consumer that keeps
     * moving. Null if no such read is under way, or if there were more than {@link #MAX_RECENT}.
     */
    private @Nullable List<Routed> recent;

    /**
     * @param consumed supplies the offset that the edge's consumer has reached in this edge's deliveries
     */
    CatchUp(
            DeliveryLog logs,
            Subscriptions subscriptions,
            Activations activations,
            FanOut fanOut,
            Outboxes outboxes,
            ClientTable sessions,
            List<DeliveryInterceptor> interceptors,
            LongSupplier consumed) {
        this.edge = subscriptions.edge();
        this.logs = logs;
        this.subscriptions = subscriptions;
        this.activations = activations;
        this.fanOut = fanOut;
        this.events = fanOut.events();
        this.outboxes = outboxes;
        this.sessions = sessions;
        this.interceptors = interceptors;
        this.consumed = consumed;
    }

    /**
     * Adds a restored session, whose subscriptions must already be restored. Reading begins at the next call of
     * {@link #advance}.
     */
    void add(Outbox outbox) {
        sessions.catchingUp(outbox.client, true);
        outbox.progress.resumedAt = outboxes.now();
        if (!outbox.progress.edge.equals(edge)) {
            resumeAt.put(outbox, consumed.getAsLong());
        } else {
            // All sessions share one instance of the edge id, to save memory.
            outbox.progress.edge = edge;
        }
        woken.add(outbox.client);
    }

    /**
     * Moves an added session back if Kafka has truncated the log that it reads before that edge's checkpoint. The edge
     * may have crashed before it noticed, and the session would then skip the new deliveries at the reused offsets.
     */
    void validate(Outbox outbox, LogPosition checkpoint) {
        List<Object> key = List.of(checkpoint.edge(), checkpoint.offset(), checkpoint.leaderEpoch());
        unvalidated.add(outbox);
        EdgeLoop.watch(validations
                .computeIfAbsent(key, first -> logs.validate(checkpoint))
                .thenAccept(valid -> {
                    var _ = validations.remove(key);
                    if (unvalidated.remove(outbox)) {
                        if (valid < Math.min(checkpoint.offset(), outbox.progress.offset)) {
                            outbox.progress.offset = valid;
                            outbox.countPossibleLoss();
                        }
                        woken.add(outbox.client);
                    }
                }));
    }

    boolean isValidating(Outbox outbox) {
        return unvalidated.contains(outbox);
    }

    private void follow(Outbox outbox) {
        scans.computeIfAbsent(outbox.progress.edge, of -> new Scan())
                .cohorts
                .computeIfAbsent(outbox.progress.offset, Cohort::new)
                .add(outbox);
    }

    private void leaveCohort(Outbox outbox) {
        Cohort cohort = outbox.progress.cohort;
        if (cohort != null) {
            cohort.remove(outbox);
            if (cohort.members.isEmpty()) {
                Objects.requireNonNull(scans.get(outbox.progress.edge)).cohorts.remove(cohort.offset);
            }
        }
    }

    void remove(Outbox outbox) {
        leaveCohort(outbox);
        resumeAt.remove(outbox);
        unvalidated.remove(outbox);
        sessions.catchingUp(outbox.client, false);
    }

    /** Moves the sessions that read this edge's deliveries back to the offset from which Kafka has lost the log. */
    void rewind(long offset) {
        resumeAt.replaceAll((outbox, at) -> Math.min(at, offset));
        Scan scan = scans.get(edge);
        if (scan != null && scan.cohorts.ceilingKey(offset) != null) {
            Cohort beyond = scan.moveTo(Long.MAX_VALUE, new Cohort(offset));
            beyond.offset = offset;
            scan.cohorts.put(offset, beyond);
        }
    }

    /** Makes the sessions read the report of a possible loss from the log, because {@link #recent} cannot hold it. */
    void possibleLoss() {
        recent = null;
    }

    /**
     * Returns the lowest offset in this edge's deliveries at which a moved session will continue after its cut, or
     * {@link Long#MAX_VALUE} if no session waits for a cut.
     */
    long lowestNeeded() {
        return resumeAt.values().stream().min(Long::compare).orElse(Long.MAX_VALUE);
    }

    /**
     * Records a delivery that the edge's consumer has just dispatched, so that a read that is under way can include it;
     * see {@link #recent}.
     */
    void dispatched(Routed routed) {
        if (recent != null && recent.add(routed) && recent.size() > MAX_RECENT) {
            recent = null;
        }
    }

    /**
     * Examines the sessions that were added or may have become ready, and starts a read in each log in which no read is
     * under way. Must be called periodically.
     */
    void advance() {
        while (!woken.isEmpty()) {
            Outbox outbox = outboxes.of(woken.remove());
            if (outbox != null && outbox.isCatchingUp() && !isValidating(outbox)) {
                prepare(outbox);
            }
        }
        scans.values().removeIf(scan -> scan.cohorts.isEmpty() && !scan.reading);
        new LinkedHashMap<>(scans).forEach((of, scan) -> {
            if (!scan.cohorts.isEmpty() && scan.sweepOffset >= scan.cohorts.lastKey()) {
                scan.sweepOffset = 0;
            }
            if (!scan.reading) {
                readNext(of, scan, /* leading= */ true);
            }
        });
    }

    /**
     * Adds the session to a cohort as soon as the areas of its geofences are known. For a session from another edge,
     * also requests the cut as soon as its interests are active here. If either condition does not hold yet, the
     * session is examined again later.
     */
    private void prepare(Outbox outbox) {
        if (outbox.progress.cohort == null) {
            if (!subscriptions.areAreasKnownOrWatch(outbox.client, wake)) {
                return;
            }
            follow(outbox);
        }
        if (!resumeAt.containsKey(outbox)) {
            return;
        }
        if (subscriptions.table().countOf(outbox.client) == 0) {
            passCut(outbox);
        } else if (subscriptions.areSettledOrWatch(outbox.client, wake)) {
            EdgeLoop.watch(logs.cut(outbox.progress.edge).thenAccept(cut -> {
                if (resumeAt.containsKey(outbox)) {
                    Cohort cohort = Objects.requireNonNull(outbox.progress.cohort);
                    outbox.progress.cut = OptionalLong.of(cut);
                    cohort.cuts.put(outbox, cut);
                    cohort.cuts.takeDue(cohort.offset, this::passCut);
                }
            }));
        }
    }

    /** Switches a moved session from its old edge's deliveries to this edge's deliveries. */
    private void passCut(Outbox outbox) {
        leaveCohort(outbox);
        outbox.progress.edge = edge;
        outbox.progress.offset = Objects.requireNonNull(resumeAt.remove(outbox));
        outbox.progress.cut = OptionalLong.empty();
        outbox.markChanged();
        follow(outbox);
    }

    /**
     * Reads one batch of an edge's deliveries, and then starts the next read unless nothing is left to read.
     *
     * @param leading true to read for the cohort with the highest offset, false to read for the sweep; successive reads
     *     alternate
     */
    private void readNext(EdgeId of, Scan scan, boolean leading) {
        boolean isOwn = of.equals(edge);
        long consumedBefore = consumed.getAsLong();
        if (isOwn) {
            List.copyOf(scan.cohorts.tailMap(consumedBefore).values()).forEach(this::joinConsumer);
        }
        if (scan.cohorts.isEmpty()) {
            return;
        }
        Long swept = leading ? null : scan.cohorts.ceilingKey(scan.sweepOffset);
        long from = swept == null ? scan.cohorts.lastKey() : swept;
        scan.reading = true;
        if (isOwn) {
            recent = new ArrayList<>();
        }
        EdgeLoop.watch(logs.read(logs.of(of), from).thenAccept(batch -> {
            scan.reading = false;
            apply(of, scan, from, batch, consumedBefore);
            if (isOwn) {
                recent = null;
            }
            if (swept != null) {
                scan.sweepOffset = Math.max(from + 1, batch.next());
            }
            outboxes.flush();
            Long nextSwept = scan.cohorts.ceilingKey(scan.sweepOffset);
            if (batch.next() != from || (nextSwept != null && nextSwept < scan.cohorts.lastKey())) {
                readNext(of, scan, !leading);
            }
        }));
    }

    private void joinConsumer(Cohort cohort) {
        for (Outbox outbox : List.copyOf(cohort.members)) {
            remove(outbox);
            outbox.progress.catchingUp = false;
            if (outbox.storedWhileCatchingUp) {
                outbox.markChanged();
            }
            activations.caughtUp(outbox.client);
            // A placeholder of retained messages may have waited for the end of the catch-up.
            outbox.resume();
        }
    }

    /**
     * Offers the deliveries of a batch to the cohort at offset {@code from}. Any cohort whose offset lies within the
     * batch is merged in at that offset, and gets the rest of the batch.
     */
    private void apply(EdgeId of, Scan scan, long from, DeliveryLog.Batch batch, long consumedBefore) {
        Cohort cohort = scan.cohorts.remove(from);
        if (cohort == null) {
            return;
        }
        if (batch.from() != from) {
            // Kafka's retention has deleted the requested records. Their number for each session is unknown, so each
            // session counts the gap as one lost message.
            cohort = scan.moveTo(batch.from() - 1, cohort);
            cohort.members.forEach(outbox -> outboxes.dropped(outbox.client, 1, DropReason.RETENTION));
            cohort.offset = batch.from();
            cohort.routers = new AppliedPositions();
        }
        for (ConsumerRecord<byte[], byte[]> record : batch.records()) {
            if (Keys.isPossibleLoss(record)) {
                cohort.members.forEach(Outbox::countPossibleLoss);
                scan.cohorts
                        .subMap(batch.from(), true, record.offset(), true)
                        .values()
                        .forEach(later -> later.members.forEach(Outbox::countPossibleLoss));
            }
        }
        List<Routed> deliveries = new ArrayList<>();
        LongPredicate isWanted = handle ->
                handle == TrackerTopics.FORGET_HANDLE || subscriptions.table().hasAny(handle);
        batch.records()
                .forEach(record -> Routed.reread(logs.of(of), record, isWanted).ifPresent(deliveries::add));
        long next = batch.next();
        if (of.equals(edge) && recent != null && next >= consumedBefore) {
            recent.stream()
                    .filter(routed -> routed.ref().offset() >= batch.next())
                    .forEach(deliveries::add);
            next = Math.max(next, consumed.getAsLong());
        }
        // Event detection is skipped unless a session that subscribes to events is catching up, because here it has to
        // visit every session that subscribes to the event "cross".
        boolean detects = !deliveries.isEmpty()
                && events.clients().stream()
                        .anyMatch(client -> sessions.of(client).isCatchingUp());
        for (Routed routed : deliveries) {
            cohort = scan.moveTo(routed.ref().offset(), cohort);
            Delivery delivery = routed.delivery();
            if (cohort.routers.accept(delivery.getGeneration(), delivery.getPartition(), delivery.getOwner())) {
                offer(routed, cohort.members, detects);
            }
        }

        cohort = scan.moveTo(next, cohort);
        scan.cohorts.put(cohort.offset, cohort);
        cohort.cuts.takeDue(cohort.offset, this::passCut);
    }

    /**
     * Queues the copies of a delivery for the matching sessions in {@code readers}, which are catching up.
     *
     * <p>Copies of shared subscriptions and of QoS 0 are skipped, because the edge's consumer queues those. The
     * exception is a session that subscribes to events, which needs all deliveries in one order. Such a session gets
     * its QoS 0 copies here. A QoS 0 copy from before the session was restored is dropped, because the client may
     * already have received it.
     */
    private void offer(Routed routed, Set<Outbox> readers, boolean detects) {
        long now = outboxes.now();
        List<Long> handles = routed.delivery().getHandles();
        Predicate<String> reads = client -> readers.contains(outboxes.of(client));
        Map<String, Boolean> accepted = new HashMap<>();
        Predicate<String> isNew = client -> accepted.computeIfAbsent(
                client, first -> outboxOf(client).progress.accept(routed));
        List<Detected> detected = detects ? fanOut.detect(handles, routed, reads.and(isNew)) : List.of();
        outboxes.offerWaited(detected, now);
        Predicate<Subscription> included = each -> reads.test(each.client())
                && interceptors.stream().allMatch(interceptor -> interceptor.admitsMissed(routed, each));
        for (Recipient recipient : fanOut.expand(handles, routed.message(), included, detected)) {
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
