package io.hereabouts.bridge.config;

import io.hereabouts.runtime.ops.HeapSizes;

/**
 * The default sizes of an edge's memory budgets, as parts of the JVM's heap.
 *
 * <p>An edge must be able to start with all that it has accepted. The budgets for stored state therefore fit into the
 * heap together. They divide the first 2 GB, or half of the heap if that is more. The rest goes to {@link #SESSIONS},
 * because only that budget must cover the whole cluster.
 */
public enum HeapPlan {
    SESSIONS(2),
    RETAINED_MESSAGES(8),
    QUEUES(8),
    EVENT_STATE(12),
    SEND_WINDOWS(24),
    CACHED_RECORDS(16),
    /** The last fixes of entities, for {@code locates-client}, gateways and points of the world model. */
    POSITIONS(16),
    /** Packets that wait for their sockets. They are in direct memory, whose limit is the size of the heap. */
    UNWRITTEN_PACKETS(8);

    private static final long DEFAULT_HEAP_BYTES = 2L << 30;

    private final int divisor;

    HeapPlan(int divisor) {
        this.divisor = divisor;
    }

    public long bytes() {
        long usable = HeapSizes.usableBytes();
        long divided = Math.max(Math.min(usable, HeapSizes.usableBytes(DEFAULT_HEAP_BYTES)), usable / 2);
        return divided / divisor + (this == SESSIONS ? usable - divided : 0);
    }
}
