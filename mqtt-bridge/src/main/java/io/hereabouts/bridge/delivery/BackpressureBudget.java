package io.hereabouts.bridge.delivery;

import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Counts what was read from the edge's Kafka topic and is still pending: copies that wait to be stored in persistent
 * sessions, and publications being rerouted. Kafka still has them, so the edge applies backpressure while there are too
 * many. Copies that are in memory only are counted separately. Their clients may never read them, so beyond the buffer
 * limit they are dropped instead. Owned by one thread.
 */
public final class BackpressureBudget {

    /** Publications that may be in flight to other edges before the edge stops reading. */
    private static final int MAX_REROUTING = 8_000;

    private final long maxBytes;
    private final TreeMap<Long, Integer> rerouting = new TreeMap<>();
    private int reroutingCount;
    private long bytes;
    private long transientBytes;
    private @Nullable CompletableFuture<Void> capacity;

    /**
     * @param maxBytes bytes that may wait for the broker, of all clients together, before the edge stops reading; and
     *     bytes that may be in memory only
     */
    public BackpressureBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** So many bytes more wait. */
    void addPersistent(long delta) {
        bytes += delta;
        resumeIfCapacity();
    }

    /** So many bytes more wait that are in memory only. */
    void addTransient(long delta) {
        transientBytes += delta;
    }

    /**
     * How many more bytes may wait that are in memory only. If no client has more waiting than this leaves free, there
     * is always buffer space for another client (Choudhury and Hahne, Dynamic queue length thresholds for shared-memory
     * packet switches, 1998).
     */
    long free() {
        return maxBytes - transientBytes;
    }

    /**
     * A publication is being rerouted.
     *
     * @param offset of its record
     * @param done completed on the owner's thread
     */
    public void addReroute(long offset, CompletableFuture<Void> done) {
        rerouting.merge(offset, 1, Integer::sum);
        reroutingCount++;
        var unused = done.whenComplete((all, failure) -> {
            rerouting.computeIfPresent(offset, (at, count) -> count == 1 ? null : count - 1);
            reroutingCount--;
            resumeIfCapacity();
        });
    }

    /** The lowest offset of what is being rerouted; {@link Long#MAX_VALUE} if there is none. */
    public long lowestRerouting() {
        return rerouting.isEmpty() ? Long.MAX_VALUE : rerouting.firstKey();
    }

    /** Done when more may be read; any thread may wait for it. */
    public CompletableFuture<Void> capacity() {
        if (hasCapacity()) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> awaited = capacity == null ? new CompletableFuture<>() : capacity;
        capacity = awaited;
        return awaited;
    }

    private boolean hasCapacity() {
        return bytes <= maxBytes && reroutingCount <= MAX_REROUTING;
    }

    private void resumeIfCapacity() {
        CompletableFuture<Void> awaited = capacity;
        if (awaited != null && hasCapacity()) {
            capacity = null;
            awaited.complete(null);
        }
    }
}
