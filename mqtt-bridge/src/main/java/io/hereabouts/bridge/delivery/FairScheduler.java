package io.hereabouts.bridge.delivery;

import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Decides whose copy the broker gets next. The broker takes copies one after the other, and nothing can overtake what
 * it already has; so it gets few at a time, and publications and clients take turns for them. A publication for five
 * clients does not wait for all copies of one that thousands get, nor a client with little traffic for one with much
 * (start-time fair queueing: Goyal, Vin and Cheng, 1996). A turn costs O(log n). Owned by one thread.
 */
final class FairScheduler {

    private record Turn(long at, long number, String client) implements Comparable<Turn> {
        @Override
        public int compareTo(Turn other) {
            return at == other.at ? Long.compare(number, other.number) : Long.compare(at, other.at);
        }
    }

    private final int most;
    private final PriorityQueue<Turn> waiting = new PriorityQueue<>();
    private long at;
    private long number;
    private int handing;

    /** @param most how many copies the broker may be taking at a time, at least 1 */
    FairScheduler(int most) {
        this.most = most;
    }

    /**
     * Queues a turn for a copy.
     *
     * @param before how many copies of the same publication were queued before it
     * @param last the turn of the client's previous copy, or -1
     * @return the turn of this copy
     */
    long joins(String client, int before, long last) {
        long turn = Math.max(at + before, last + 1);
        waiting.add(new Turn(turn, number++, client));
        return turn;
    }

    /**
     * The client whose oldest copy is to go to the broker now; null if no copy waits or the broker has enough to take.
     * The client may have given that copy up since it was queued.
     */
    @Nullable
    String next() {
        Turn next = handing < most ? waiting.poll() : null;
        if (next == null) {
            return null;
        }
        at = next.at();
        return next.client();
    }

    /** The broker is taking so many copies more, or fewer. */
    void hands(int more) {
        handing += more;
    }
}
