package io.hereabouts.bridge.delivery;

import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Decides whose copy the broker gets next. The broker takes copies one after the other, and nothing can overtake what
 * it already has; so it gets few at a time, and publications and clients are scheduled in turn. A publication for five
 * clients does not wait for all copies of one that thousands get, nor a client with little traffic for one with much
 * (start-time fair queueing: Goyal, Vin and Cheng, 1996). A turn costs O(log n). Owned by one thread.
 */
final class FairScheduler {

    private record Slot(long at, long number, String client) implements Comparable<Slot> {
        @Override
        public int compareTo(Slot other) {
            return at == other.at ? Long.compare(number, other.number) : Long.compare(at, other.at);
        }
    }

    private final int maxEnqueuing;
    private final PriorityQueue<Slot> waiting = new PriorityQueue<>();
    private long at;
    private long number;
    private int enqueuing;

    /** @param maxEnqueuing how many copies the broker may be taking at a time, at least 1 */
    FairScheduler(int maxEnqueuing) {
        this.maxEnqueuing = maxEnqueuing;
    }

    /**
     * Queues a turn for a copy.
     *
     * @param before how many copies of the same publication were queued before it
     * @param last the turn of the client's previous copy, or -1
     * @return the turn of this copy
     */
    long schedule(String client, int before, long last) {
        long slot = Math.max(at + before, last + 1);
        waiting.add(new Slot(slot, number++, client));
        return slot;
    }

    /**
     * The client whose oldest copy is to go to the broker now; null if no copy waits or the broker has enough to take.
     * The client may have given that copy up since it was queued.
     */
    @Nullable
    String next() {
        Slot next = enqueuing < maxEnqueuing ? waiting.poll() : null;
        if (next == null) {
            return null;
        }
        at = next.at();
        return next.client();
    }

    /** The broker is taking so many copies more, or fewer. */
    void addEnqueuing(int delta) {
        enqueuing += delta;
    }
}
