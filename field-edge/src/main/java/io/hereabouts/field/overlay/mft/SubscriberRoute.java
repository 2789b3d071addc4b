package io.hereabouts.field.overlay.mft;

import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.overlay.OverlayMessage;
import io.hereabouts.field.overlay.OverlayMessage.Stamp;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A broker's routing state for one subscriber: its timestamp, next hop, filters and queued publications. These are
 * T[s], next[s], F[s] and Q[s] in the MFT-PubSub paper. Not thread-safe.
 */
final class SubscriberRoute {
    /** The estimated heap size of a queued publication, without its body. */
    private static final int ENTRY_BYTES = 100;

    /** The way in which a subscriber is directly attached to this broker, if at all. */
    enum Attachment {
        NONE,
        /** The subscriber is a peer that runs the protocol itself. */
        PEER,
        /** The subscriber is local to the edge that runs this broker, and the edge subscribes on its behalf. */
        HOST
    }

    final String subscriber;
    final Set<Filter> filters = new LinkedHashSet<>();
    Stamp stamp = Stamp.of(0);

    /**
     * The next hop towards the subscriber. It is the subscriber's own id if the subscriber is, or was last, attached
     * here.
     */
    String next;

    Attachment attachment = Attachment.NONE;
    private final Deque<Entry> queue = new ArrayDeque<>(0);
    private long queuedBytes;

    SubscriberRoute(String subscriber) {
        this.subscriber = subscriber;
        this.next = subscriber;
    }

    /** Sets the next hop towards the subscriber. The peer may be the subscriber itself. */
    void leadTo(String peer) {
        next = peer;
        attachment = peer.equals(subscriber) ? Attachment.PEER : Attachment.NONE;
    }

    OverlayMessage.BSub toBSub() {
        return new OverlayMessage.BSub(subscriber, List.copyOf(filters), stamp.after(1));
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
