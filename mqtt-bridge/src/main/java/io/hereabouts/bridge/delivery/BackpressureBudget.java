package io.hereabouts.bridge.delivery;

import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Counts what was read from the edge's Kafka topic and is not settled: copies that wait for a broker that keeps
 * sessions, and publications on their way to another edge. Kafka still has them, so the edge stops reading while there
 * are too many. Copies that are in memory only are counted apart. Their clients may never take them, so beyond a bound
 * they are dropped instead. Owned by one thread.
 */
public final class BackpressureBudget {

    /** Publications that may be on their way to other edges before the edge stops reading. */
    private static final int MOST_LEAVING = 8_000;

    private final long maxBytes;
    private final TreeMap<Long, Integer> leaving = new TreeMap<>();
    private int leavingCount;
    private long bytes;
    private long keptByNobody;
    private @Nullable CompletableFuture<Void> room;

    /**
     * @param maxBytes bytes that may wait for the broker, of all clients together, before the edge stops reading; and
     *     bytes that may be in memory only
     */
    public BackpressureBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** So many bytes more wait. */
    void waits(long more) {
        bytes += more;
        openIfRoom();
    }

    /** So many bytes more wait that are in memory only. */
    void waitsUnkept(long more) {
        keptByNobody += more;
    }

    /**
     * How many more bytes may wait that are in memory only. If no client has more waiting than this leaves free, there
     * is always room for another client (Choudhury and Hahne, Dynamic queue length thresholds for shared-memory packet
     * switches, 1998).
     */
    long free() {
        return maxBytes - keptByNobody;
    }

    /**
     * A publication is on its way to another edge.
     *
     * @param offset of its record
     * @param done completed on the owner's thread
     */
    public void leaves(long offset, CompletableFuture<Void> done) {
        leaving.merge(offset, 1, Integer::sum);
        leavingCount++;
        var unused = done.whenComplete((all, failure) -> {
            leaving.computeIfPresent(offset, (at, count) -> count == 1 ? null : count - 1);
            leavingCount--;
            openIfRoom();
        });
    }

    /** The lowest offset of what is on its way to another edge; {@link Long#MAX_VALUE} if there is none. */
    public long lowestLeaving() {
        return leaving.isEmpty() ? Long.MAX_VALUE : leaving.firstKey();
    }

    /** Done when more may be read; any thread may wait for it. */
    public CompletableFuture<Void> room() {
        if (hasRoom()) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> awaited = room == null ? new CompletableFuture<>() : room;
        room = awaited;
        return awaited;
    }

    private boolean hasRoom() {
        return bytes <= maxBytes && leavingCount <= MOST_LEAVING;
    }

    private void openIfRoom() {
        CompletableFuture<Void> awaited = room;
        if (awaited != null && hasRoom()) {
            room = null;
            awaited.complete(null);
        }
    }
}
