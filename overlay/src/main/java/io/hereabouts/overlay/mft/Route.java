package io.hereabouts.overlay.mft;

import io.hereabouts.overlay.Entry;
import io.hereabouts.overlay.Filter;
import io.hereabouts.overlay.Message;
import io.hereabouts.overlay.Message.Stamp;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** What a broker knows of one subscriber: the paper's T[s], next[s], F[s] and Q[s]. For one thread. */
final class Route {
    /** What the objects of a queued publication take besides its body. */
    private static final int ENTRY_BYTES = 100;

    /** How a subscriber is attached to this broker. */
    enum Attachment {
        NONE,
        /** It is a peer that runs the protocol itself. */
        PEER,
        /** The host is its proxy. */
        HOST
    }

    final String subscriber;
    final Set<Filter> filters = new LinkedHashSet<>();
    Stamp stamp = Stamp.of(0);

    /** The subscriber itself if it is, or was last, attached here. */
    String next;

    Attachment attachment = Attachment.NONE;
    private final Deque<Entry> queue = new ArrayDeque<>(0);
    private long queuedBytes;

    Route(String subscriber) {
        this.subscriber = subscriber;
        this.next = subscriber;
    }

    /** The subscriber is at, or behind, this peer. */
    void leadTo(String peer) {
        next = peer;
        attachment = peer.equals(subscriber) ? Attachment.PEER : Attachment.NONE;
    }

    Message.BSub toBSub() {
        return new Message.BSub(subscriber, List.copyOf(filters), stamp.after(1));
    }

    void enqueue(Entry publication) {
        queue.add(publication);
        queuedBytes += ENTRY_BYTES + publication.body().length;
    }

    Entry dequeue() {
        Entry oldest = queue.remove();
        queuedBytes -= ENTRY_BYTES + oldest.body().length;
        return oldest;
    }

    long queuedBytes() {
        return queuedBytes;
    }
}
