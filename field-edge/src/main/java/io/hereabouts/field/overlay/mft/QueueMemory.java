package io.hereabouts.field.overlay.mft;

import io.hereabouts.field.overlay.Entry;
import java.util.IdentityHashMap;

/**
 * The estimated heap size of all queues of a broker. The body of a publication counts once, however many queues share
 * it. Not thread-safe.
 */
final class QueueMemory {
    /** The estimated heap size of a queued publication, without its body. */
    static final int ENTRY_BYTES = 100;

    private final IdentityHashMap<Entry, Integer> queuesOfEntry = new IdentityHashMap<>();
    private long bytes;

    void add(Entry publication) {
        boolean isFirst = queuesOfEntry.merge(publication, 1, Integer::sum) == 1;
        bytes += ENTRY_BYTES + (isFirst ? publication.body().length : 0);
    }

    void remove(Entry publication) {
        boolean isLast =
                queuesOfEntry.computeIfPresent(publication, (same, queues) -> queues == 1 ? null : queues - 1) == null;
        bytes -= ENTRY_BYTES + (isLast ? publication.body().length : 0);
    }

    long bytes() {
        return bytes;
    }
}
