package io.hereabouts.resolver.ownership;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;

/**
 * A tracker of the offsets that can be committed when records finish out of order. The offset to commit for a partition
 * is that of its first unfinished record, so that every unfinished record is read again after a crash. Thread-safe.
 */
public final class OffsetTracker {

    private final Map<Integer, Partition> partitions = new HashMap<>();
    private int unfinished;

    /**
     * Starts to track a partition.
     *
     * @param offset the offset of the next record that the consumer reads from the partition
     */
    public synchronized void begin(int partition, long offset) {
        partitions.put(partition, new Partition(offset));
    }

    public synchronized void started(InputOffset input) {
        Partition p = at(input);
        p.next = input.offset() + 1;
        if (p.unfinished.add(input.offset())) {
            unfinished++;
        }
    }

    public synchronized void finished(InputOffset input) {
        if (at(input).unfinished.remove(input.offset())) {
            unfinished--;
        }
    }

    /** Leaves the unfinished records of a partition to its next owner. They may still be reported as finished. */
    synchronized void abandon(int partition) {
        Partition p = Objects.requireNonNull(partitions.get(partition));
        unfinished -= p.unfinished.size();
        p.unfinished.clear();
    }

    /** Returns the offset after the last record of the partition that has been started. */
    synchronized long next(int partition) {
        return Objects.requireNonNull(partitions.get(partition)).next;
    }

    /** Returns the number of records, in all partitions, that have been started and have not finished. */
    public synchronized int unfinished() {
        return unfinished;
    }

    /**
     * Returns the offset to commit for each partition: that of its first unfinished record, or else the next offset to
     * read.
     */
    synchronized Map<Integer, Long> positions() {
        Map<Integer, Long> positions = new HashMap<>();
        partitions.forEach((id, p) -> positions.put(id, p.unfinished.isEmpty() ? p.next : p.unfinished.first()));
        return positions;
    }

    private Partition at(InputOffset input) {
        Partition p = partitions.get(input.partition());
        if (p == null) {
            throw new IllegalStateException("partition " + input.partition() + " was not begun");
        }
        return p;
    }

    private static final class Partition {
        final TreeSet<Long> unfinished = new TreeSet<>();
        long next;

        Partition(long next) {
            this.next = next;
        }
    }
}
