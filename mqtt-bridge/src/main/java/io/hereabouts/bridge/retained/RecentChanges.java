package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The last changes in each partition of the Kafka topic {@code retained}, within a limit of memory. Confined to the
 * thread of the {@link RetainedReader}.
 */
final class RecentChanges {

    private static final long MAX_BYTES_PER_PARTITION = 512 << 10;

    /** @param version the message's own version, or the version that has replaced or cleared the message */
    record Change(Retained message, RetainedVersion version) {
        SourcePosition position() {
            return message.recordOf(version);
        }

        long bytes() {
            return Retained.bytes(message.key(), message.weight());
        }
    }

    private static final class Partition {
        final Deque<Change> changes = new ArrayDeque<>();
        long bytes;
    }

    private final Map<Integer, Partition> partitions = new HashMap<>();
    private final Watermarks evicted = new Watermarks();

    void add(Retained message, RetainedVersion version) {
        var change = new Change(message, version);
        Partition partition = partitions.computeIfAbsent(message.ref().log().partition(), first -> new Partition());
        Change last = partition.changes.peekLast();
        if (last != null && version.firstOffset() < last.version().firstOffset()) {
            // A rewritten record has the offset of its original, and would end the search of after() too early.
            evicted.advance(change.position());
            return;
        }
        partition.changes.add(change);
        partition.bytes += change.bytes();
        while (partition.bytes > MAX_BYTES_PER_PARTITION) {
            Change oldest = partition.changes.remove();
            partition.bytes -= oldest.bytes();
            evicted.advance(oldest.position());
        }
    }

    /** Returns whether {@link #after} has all changes after these positions. */
    boolean isCompleteAfter(Watermarks records) {
        return records.coversAll(evicted);
    }

    /** Returns the changes after these positions, the newest of each partition first. */
    Stream<Change> after(Watermarks records) {
        return partitions.values().stream()
                .flatMap(each ->
                        each.changes.reversed().stream().takeWhile(change -> !records.covers(change.position())));
    }
}
