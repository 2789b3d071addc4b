package io.hereabouts.bridge.config;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;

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
    /** Packets that wait for their sockets. They are in direct memory, whose limit is the size of the heap. */
    UNWRITTEN_PACKETS(8);

    /** The heap that is needed without any client. It is enough for Kafka and the other components of {@code up}. */
    private static final long RESERVED_BYTES = 128L << 20;

    private static final long DEFAULT_HEAP_BYTES = 2L << 30;

    /**
     * The value of {@code -Xmx}. With the parallel collector, {@link Runtime#maxMemory} would differ from start to
     * start.
     */
    private static final long HEAP_BYTES =
            Long.parseLong(ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                    .getVMOption("MaxHeapSize")
                    .getValue());

    private final int divisor;

    HeapPlan(int divisor) {
        this.divisor = divisor;
    }

    public long bytes() {
        long usable = usable(HEAP_BYTES);
        long divided = Math.max(Math.min(usable, usable(DEFAULT_HEAP_BYTES)), usable / 2);
        return divided / divisor + (this == SESSIONS ? usable - divided : 0);
    }

    private static long usable(long heap) {
        // An eighth of the heap is left for the garbage collector's survivor spaces.
        return Math.max(heap - heap / 8 - RESERVED_BYTES, heap / 4);
    }
}
