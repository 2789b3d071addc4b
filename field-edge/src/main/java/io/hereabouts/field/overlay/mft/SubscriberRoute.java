package io.hereabouts.field.overlay.mft;

import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.overlay.OverlayMessage;
import io.hereabouts.field.overlay.OverlayMessage.Stamp;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * A broker's routing state for one subscriber: its timestamp, next hop, filters and queued publications. These are
 * T[s], next[s], F[s] and Q[s] in the MFT-PubSub paper. Not thread-safe.
 */
final class SubscriberRoute {
    /** The order of a queue. It keeps the order within each run, and is the same for all subscribers. */
    static final Comparator<Entry> ORDER =
            Comparator.comparingLong(Entry::counter).thenComparingInt(Entry::run);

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
     * here. It is this broker's id if the way is unknown.
     */
    String next;

    Attachment attachment = Attachment.NONE;

    /** The number of times that the host has taken the subscriber over from another broker. */
    int takeovers;

    private final NavigableSet<Entry> queue = new TreeSet<>(ORDER);

    /** The same publications in the order of their arrival, which the counters of different runs do not tell. */
    private final SequencedSet<Entry> byArrival = new LinkedHashSet<>(0);

    private final QueueMemory memory;
    private long queuedBytes;

    SubscriberRoute(String subscriber, QueueMemory memory) {
        this.memory = memory;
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
        if (queue.add(publication)) {
            byArrival.add(publication);
            memory.add(publication);
            queuedBytes += QueueMemory.ENTRY_BYTES + publication.body().length;
        }
    }

    Entry first() {
        return queue.first();
    }

    Entry dequeue() {
        return remove(queue.first());
    }

    /** Drops the publication that has waited longest. */
    void dropOldest() {
        remove(byArrival.getFirst());
    }

    private Entry remove(Entry publication) {
        queue.remove(publication);
        byArrival.remove(publication);
        memory.remove(publication);
        queuedBytes -= QueueMemory.ENTRY_BYTES + publication.body().length;
        return publication;
    }

    long queuedBytes() {
        return queuedBytes;
    }
}
