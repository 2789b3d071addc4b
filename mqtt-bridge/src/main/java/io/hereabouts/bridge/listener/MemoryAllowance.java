package io.hereabouts.bridge.listener;

import io.hereabouts.bridge.runtime.SharedBudget;

/**
 * The memory that one connection may use for one purpose. The connection has some bytes of its own, and borrows the
 * rest from a budget that all connections share. Ordinary clients therefore still work when others have used up that
 * budget. Confined to the connection's event loop.
 */
final class MemoryAllowance {

    private final int ownBytes;
    private final SharedBudget shared;
    private long borrowed;

    MemoryAllowance(int ownBytes, SharedBudget shared) {
        this.ownBytes = ownBytes;
        this.shared = shared;
    }

    /**
     * Returns whether the connection may use this many bytes in total, and borrows the missing bytes if so. Borrowed
     * bytes are kept until {@link #release}, even if a later total is smaller.
     */
    boolean tryGrowTo(long totalBytes) {
        long missing = totalBytes - ownBytes - borrowed;
        if (missing > 0) {
            if (!shared.tryAdd(null, missing)) {
                return false;
            }
            borrowed += missing;
        }
        return true;
    }

    /** Returns the borrowed bytes to the shared budget. */
    void release() {
        if (borrowed > 0) {
            shared.add(null, -borrowed);
            borrowed = 0;
        }
    }
}
