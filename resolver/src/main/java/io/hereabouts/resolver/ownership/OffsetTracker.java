package io.hereabouts.resolver.ownership;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;

/**
 * Tracks records that finish out of order. The offset to commit is that of the first unfinished one, so that after a
 * crash every unfinished record is read again. Thread-safe.
 */
public final class OffsetTracker {

    private final Map<Integer, Partition> partitions = new HashMap<>();
    private int unfinished;

    /** Begins with the offset that is read next. */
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

    /** Inputs started and not finished. */
    public synchronized int unfinished() {
        return unfinished;
    }

    /** By partition, the offset to be read first after a crash. */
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
