package io.hereabouts.bridge.delivery;

/**
 * Memory that all clients share. If no client takes more than is left {@link #free}, there is always some for another
 * (Choudhury and Hahne, Dynamic queue length thresholds for shared-memory packet switches, 1998). Owned by one thread.
 */
final class MemoryBudget {

    private final long maxBytes;
    private long used;

    MemoryBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    void add(long bytes) {
        used += bytes;
    }

    long used() {
        return used;
    }

    long free() {
        return maxBytes - used;
    }
}
