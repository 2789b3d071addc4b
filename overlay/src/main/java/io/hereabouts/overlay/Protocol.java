package io.hereabouts.overlay;

import java.util.List;
import java.util.Set;

/**
 * How the edges of a group exchange publications and subscriptions: a state machine without I/O, clock or thread. The
 * same classes run in field edges and in simulations. For one thread; a port never calls back within a call.
 */
public interface Protocol {

    /** Where its messages go. */
    interface Network {
        /** To the edges in range; may be lost. */
        void broadcast(Message message);

        /** To one peer, in order. Either {@link #confirmed} or {@link #linkDown} follows. */
        void send(String peer, Message message);
    }

    /** The edge that it runs in. */
    interface Host {
        /**
         * A publication has come for a subscriber of this edge; the protocol has not put it into the journal.
         *
         * @param replayed whether it had been queued for that subscriber
         */
        void deliver(String subscriber, Entry publication, boolean replayed);

        /** The subscriber has these filters at another edge, or had them in an earlier run of this one. */
        void subscribedElsewhere(String subscriber, Set<Filter> filters);

        /** So many entries are lost, because a queue or the journal of a peer was full. */
        void lost(long entries);
    }

    /** To be called about ten times a second, with the milliseconds of a monotonic clock; first of all. */
    void tick(long now);

    void received(String peer, Message message);

    /** The peer has processed the oldest unconfirmed message. */
    default void confirmed(String peer, Message message) {}

    /** The peer is out of reach, and may or may not have these messages. */
    void linkDown(String peer, List<Message> unconfirmed);

    /** This edge has appended an entry of its own to its journal. */
    void appended(Entry entry);

    /** The subscriber is at this edge from now on, and has exactly these filters. */
    void subscribe(String subscriber, Set<Filter> filters);

    /** Sends a subscriber that has left a publication that waited for it here, unless its new edge has it anyway. */
    default void replay(String subscriber, Entry publication) {}

    /** The peers that it exchanges entries with. */
    Set<String> links();
}
