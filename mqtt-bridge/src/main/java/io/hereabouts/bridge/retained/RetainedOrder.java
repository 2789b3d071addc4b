package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.kafka.RetainedHeader;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Changes the {@link RetainedView} of an ordinary edge in the order of its deliveries. This is the only class in which
 * the deliveries meet the records of the Kafka topic {@code retained}.
 *
 * <ul>
 *   <li>A delivery takes effect at once. Its record later replaces it, because Kafka keeps only the record for long.
 *   <li>A record that is read first waits for its delivery.
 *   <li>If the record never comes, because the publisher's edge has crashed, this edge writes it.
 *   <li>If the delivery never comes, because routers did not know this edge yet, the record waits for a
 *       {@linkplain DeliveryLog#cut cut}.
 * </ul>
 *
 * <p>Messages without an entity can come from several partitions, which have no common order. The later record in
 * {@code retained} then wins. Performs no I/O itself. Confined to the edge loop.
 */
final class RetainedOrder {
    /** The time after which a delivery without a record counts as the work of a crashed edge. */
    private static final long RECORD_TIMEOUT_MILLIS = 10_000;

    /** The limit on the records that one tick writes, which share the producer's buffer with publications. */
    private static final int MAX_WRITES = 1_000;

    /**
     * The state of a key after a record of {@code retained}.
     *
     * @param position {@link SourcePosition#UNKNOWN} if the key is to be forgotten at once
     * @param message null if the key has no message
     */
    record Stored(
            RetainedKey key,
            SourcePosition position,
            @Nullable Retained message) {}

    private record Source(int generation, int partition) {
        static Source of(SourcePosition position) {
            return new Source(position.generation(), position.partition());
        }
    }

    /** A record that waits for its delivery. */
    private static final class Waiting {
        final Stored stored;
        final long tick;

        /** Whether a later record of the same key, from another partition, has already taken effect. */
        boolean hasLost;

        Waiting(Stored stored, long tick) {
            this.stored = stored;
            this.tick = tick;
        }
    }

    /** A delivery that waits for its record, until the monotonic clock has reached {@code dueAt}. */
    private record Unstored(Routed routed, long dueAt) {}

    /** A future that completes when the deliveries have passed all these positions. */
    private record Waiter(List<SourcePosition> positions, long tick, CompletableFuture<Void> done) {}

    private final RetainedView<RetainedMessage> view;
    private final RetainedKafka kafka;
    private final InstantSource monotonic;
    private final Executor loop;
    private final Consumer<RetainedMessage> undelivered;
    private final Watermarks delivered;

    /** The last waiting record of each key and partition, in the order of {@code retained}. */
    private final RetainedIndex<List<Waiting>> waitingByKey = new RetainedIndex<>();

    private final Map<Source, NavigableMap<Long, Waiting>> waitingByOffset = new HashMap<>();
    private final SequencedMap<RetainedKey, Unstored> unstored = new LinkedHashMap<>();
    private final Queue<Waiter> waiters = new ArrayDeque<>();
    private long ticks;
    private boolean isCutting;
    private boolean isWriting;

    /**
     * @param delivered the publications whose deliveries precede the edge's checkpoint
     * @param undelivered receives each new message that has entered the view without a delivery
     */
    RetainedOrder(
            RetainedView<RetainedMessage> view,
            RetainedKafka kafka,
            Watermarks delivered,
            InstantSource monotonic,
            Executor loop,
            Consumer<RetainedMessage> undelivered) {
        this.view = view;
        this.kafka = kafka;
        this.delivered = delivered.copy();
        this.monotonic = monotonic;
        this.loop = loop;
        this.undelivered = undelivered;
    }

    /** @param isRouted whether the publication is known to precede all deliveries that new subscriptions get */
    void stored(Stored stored, boolean isRouted) {
        RetainedKey key = stored.key();
        SourcePosition position = stored.position();
        if (position.equals(SourcePosition.UNKNOWN)) {
            waitingOf(key).forEach(each -> each.hasLost = true);
            unstored.remove(key);
            view.remove(key);
            return;
        }
        Unstored last = unstored.get(key);
        if (last != null
                && (last.routed.position().equals(position)
                        || last.routed.position().isBefore(position))) {
            unstored.remove(key);
        }
        if (isRouted || isPassed(position) || isInView(stored)) {
            waitingOf(key).forEach(each -> each.hasLost = true);
            // A delivery that still lacks its record is newer than this record.
            if (!unstored.containsKey(key)) {
                apply(stored);
            }
        } else {
            Optional.ofNullable(waitingFor(key, position)).ifPresent(this::remove);
            add(new Waiting(stored, ticks));
        }
    }

    /** Applies a delivery with the {@link RetainedHeader#HANDLE}. Call {@link #passed} afterwards. */
    void delivered(Routed routed) {
        RetainedKey key = DeliveredRetained.keyOf(routed.message());
        SourcePosition position = routed.position();
        Waiting record = waitingFor(key, position);
        boolean hasRecord = record != null && !record.stored.position().isBefore(position);
        if (record != null && record.stored.position().equals(position)) {
            release(record);
            return;
        }
        if (record != null && !hasRecord) {
            remove(record);
        } else if (record != null && record.hasLost) {
            return;
        }
        unstored.remove(key);
        if (!hasRecord) {
            unstored.put(key, new Unstored(routed, monotonic.millis() + RECORD_TIMEOUT_MILLIS));
        }
        if (routed.message().publication().getPayload().hasRemaining()) {
            view.put(new DeliveredRetained(routed));
        } else {
            view.remove(key);
        }
    }

    /** Notes any delivery, which proves that the earlier publications of its partition have been routed. */
    void passed(Delivery delivery) {
        delivered.advance(delivery);
        if (!waitingByOffset.isEmpty()) {
            var ofSource = waitingByOffset.get(new Source(delivery.getGeneration(), delivery.getPartition()));
            while (ofSource != null && !ofSource.isEmpty() && ofSource.firstKey() <= delivery.getOffset()) {
                releaseUndelivered(ofSource.firstEntry().getValue());
            }
        }
        while (!waiters.isEmpty() && waiters.element().positions.stream().allMatch(this::isPassed)) {
            completeFirstWaiter();
        }
    }

    /** The future completes in a task of its own, because the dispatcher may be in the middle of a batch. */
    private void completeFirstWaiter() {
        CompletableFuture<Void> done = waiters.remove().done;
        loop.execute(() -> done.complete(null));
    }

    private boolean isPassed(SourcePosition position) {
        return delivered.covers(position);
    }

    private boolean isInView(Stored stored) {
        RetainedMessage current = view.byTopic().get(stored.key());
        return current != null && current.position().equals(stored.position());
    }

    private List<Waiting> waitingOf(RetainedKey key) {
        return Objects.requireNonNullElse(waitingByKey.get(key), List.of());
    }

    private @Nullable Waiting waitingFor(RetainedKey key, SourcePosition inPartition) {
        for (Waiting each : waitingOf(key)) {
            if (each.stored.position().isInPartitionOf(inPartition)) {
                return each;
            }
        }
        return null;
    }

    private void add(Waiting record) {
        SourcePosition position = record.stored.position();
        // Two records have the same position only after a log truncation, which has lost the first publication.
        Optional.ofNullable(waitingByOffset.get(Source.of(position)))
                .map(ofSource -> ofSource.get(position.offset()))
                .ifPresent(this::release);
        List<Waiting> ofKey = new ArrayList<>(waitingOf(record.stored.key()));
        ofKey.add(record);
        waitingByKey.put(record.stored.key(), ofKey);
        waitingByOffset
                .computeIfAbsent(Source.of(position), first -> new TreeMap<>())
                .put(position.offset(), record);
    }

    private void remove(Waiting record) {
        List<Waiting> ofKey = waitingOf(record.stored.key());
        ofKey.remove(record);
        if (ofKey.isEmpty()) {
            waitingByKey.remove(record.stored.key());
        }
        SourcePosition position = record.stored.position();
        waitingByOffset.computeIfPresent(Source.of(position), (source, ofSource) -> {
            ofSource.remove(position.offset());
            return ofSource.isEmpty() ? null : ofSource;
        });
    }

    private void release(Waiting record) {
        if (!record.hasLost) {
            waitingOf(record.stored.key()).stream()
                    .takeWhile(each -> !each.equals(record))
                    .forEach(earlier -> earlier.hasLost = true);
            unstored.remove(record.stored.key());
            apply(record.stored);
        }
        remove(record);
    }

    private void releaseUndelivered(Waiting record) {
        release(record);
        if (!record.hasLost) {
            Optional.ofNullable(record.stored.message()).ifPresent(undelivered);
        }
    }

    private void apply(Stored stored) {
        Retained message = stored.message();
        if (message == null) {
            view.remove(stored.key());
        } else {
            view.put(message);
        }
    }

    /** Returns whether a record with a matching topic name waits for its delivery. */
    boolean isWaiting(TopicFilter filter) {
        return !waitingByKey.matching(filter, 1).isEmpty();
    }

    /** Returns the position of the last waiting record in each partition. */
    List<SourcePosition> lastWaiting() {
        return waitingByOffset.values().stream()
                .map(ofSource -> ofSource.lastEntry().getValue().stored.position())
                .toList();
    }

    /** Returns a future that completes when the view has passed the records that are waiting now. */
    CompletableFuture<Void> whenPassed() {
        if (waitingByOffset.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        var waiter = new Waiter(lastWaiting(), ticks, new CompletableFuture<>());
        waiters.add(waiter);
        return waiter.done;
    }

    /** Handles the deliveries and the records that are overdue. Must be called at each tick. */
    void tick() {
        long begun = ++ticks;
        boolean isOverdue = waitingByOffset.values().stream()
                        .anyMatch(ofSource -> ofSource.firstEntry().getValue().tick < begun - 1)
                || (!waiters.isEmpty() && waiters.element().tick < begun - 1);
        if (isOverdue && !isCutting) {
            isCutting = true;
            EdgeLoop.watch(kafka.whenAllDispatched().thenRun(() -> releaseBefore(begun)));
        }
        long now = monotonic.millis();
        if (!isWriting && !unstored.isEmpty() && unstored.firstEntry().getValue().dueAt <= now) {
            isWriting = true;
            EdgeLoop.watch(kafka.whenRetainedIsRead().thenRun(() -> writeOverdue(now)));
        }
    }

    private void releaseBefore(long tick) {
        isCutting = false;
        waitingByKey.stream()
                .flatMap(List::stream)
                .filter(each -> each.tick < tick)
                .toList()
                .forEach(this::releaseUndelivered);
        while (!waiters.isEmpty() && waiters.element().tick < tick) {
            completeFirstWaiter();
        }
    }

    private void writeOverdue(long dueAt) {
        isWriting = false;
        for (int i = 0; i < MAX_WRITES && !unstored.isEmpty(); i++) {
            Map.Entry<RetainedKey, Unstored> first = unstored.firstEntry();
            if (first.getValue().dueAt > dueAt) {
                return;
            }
            Routed routed = first.getValue().routed;
            unstored.putLast(first.getKey(), new Unstored(routed, monotonic.millis() + RECORD_TIMEOUT_MILLIS));
            // A waiting record may be acknowledged, so it must stay the last record of its key.
            if (waitingOf(first.getKey()).stream().allMatch(each -> each.hasLost)) {
                kafka.write(routed);
            }
        }
    }
}
