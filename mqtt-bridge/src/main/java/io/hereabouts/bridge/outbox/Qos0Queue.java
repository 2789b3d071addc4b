package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.Message;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The FIFO queue of the QoS 0 copies that have yet to be sent to one client. These copies are never stored or loaded
 * again, so each keeps its payload, which is charged to the outbox's {@link Payloads} while the copy is queued. Not
 * thread-safe.
 */
final class Qos0Queue {

    private final Payloads payloads;

    private final Deque<Copy> copies = new ArrayDeque<>(2);

    private long bytes;

    /** The index of the queue's head: incremented by {@link #remove}, and decremented by {@link #addFirst}. */
    long headIndex;

    Qos0Queue(Payloads payloads) {
        this.payloads = payloads;
    }

    void add(Copy copy, Message message) {
        copy.message = message;
        copies.add(copy);
        charge(copy.ref.loadedBytes());
    }

    void addFirst(Copy copy, Message message) {
        copy.message = message;
        copies.addFirst(copy);
        headIndex--;
        charge(copy.ref.loadedBytes());
    }

    /** Returns the oldest copy. The queue must not be empty. */
    Copy head() {
        return copies.element();
    }

    /** Removes and returns the {@link #head}, which keeps its payload. */
    Copy remove() {
        Copy copy = copies.remove();
        headIndex++;
        charge(-copy.ref.loadedBytes());
        return copy;
    }

    private void charge(long more) {
        bytes += more;
        payloads.charge(more);
    }

    /** Returns whether the copy would take the queue over the limit, or over the memory that the user has left. */
    boolean overflowsWith(Copy copy, long maxBytes) {
        return size() > 0 && bytes + copy.ref.loadedBytes() > Math.min(maxBytes, payloads.available());
    }

    int size() {
        return copies.size();
    }
}
