package io.hereabouts.field.overlay;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A protocol by which the field edges of a group exchange publications and subscriptions. An implementation is a state
 * machine without I/O, clock or threads, so the same class runs in field edges and in simulations.
 *
 * <p>Not thread-safe. {@link Network} and {@link Host} must not call the protocol while the protocol is calling them.
 */
public interface Protocol {

    interface Network {
        /** Sends a message to all edges in range. The message may be lost without notice. */
        void broadcast(OverlayMessage message);

        /**
         * Sends a message to one peer, preserving order. The outcome is reported later by {@link #confirmed} or
         * {@link #linkDown}.
         */
        void send(String peer, OverlayMessage message);
    }

    /** The callbacks into the edge that runs the protocol. */
    interface Host {
        /**
         * Passes on a publication that has arrived for a subscriber of this edge. The protocol has not written it to
         * the journal.
         *
         * @param replayed whether the publication had been queued for that subscriber while it was unreachable
         */
        void deliver(String subscriber, Entry publication, boolean replayed);

        /**
         * Returns a test of whether the {@linkplain Filter#detail detail} of a filter may accept this publication. A
         * publication is not forwarded for a filter that fails the test. By default, every filter passes.
         */
        default Predicate<Filter> mayAccept(Entry publication) {
            return filter -> true;
        }

        /**
         * Reports the filters that a subscriber has at another edge, or had at this edge before a restart. An empty set
         * means that the subscriber has no subscriptions left.
         */
        void subscribedElsewhere(String subscriber, Set<Filter> filters);

        /**
         * Reports a number of lost entries, for example because a queue overflowed or a peer had already deleted them.
         */
        void lost(long entries);
    }

    /**
     * Advances the protocol's timers. Must be called before any other method, and then about ten times a second.
     *
     * @param now the time of a monotonic clock, in milliseconds
     */
    void tick(long now);

    /** Processes a message or a broadcast from a peer. */
    void received(String peer, OverlayMessage message);

    /**
     * Reports that the peer has processed this message. Messages are confirmed in the order in which they were sent.
     */
    default void confirmed(String peer, OverlayMessage message) {}

    /** Reports that the link to a peer has failed. The peer may or may not have received the unconfirmed messages. */
    void linkDown(String peer, List<OverlayMessage> unconfirmed);

    /** Reports that this edge has appended an entry to one of its own runs, so that the protocol can distribute it. */
    void appended(Entry entry);

    /** Announces that the subscriber is now attached to this edge, and replaces all of its filters. */
    void subscribe(String subscriber, Set<Filter> filters);

    /**
     * Forwards a publication that was queued at this edge to a subscriber that has moved to another edge. Does nothing
     * by default, which suits a protocol that copies all publications to all edges.
     */
    default void replay(String subscriber, Entry publication) {}

    /** Returns the ids of the peers with which this edge currently exchanges entries. */
    Set<String> links();
}
