package io.hereabouts.bridge.session;

import java.util.List;

/**
 * The state of one client id at one edge, from the edge's claim until the edge gives the client id up. The state
 * changes only by a {@link Transition}. See docs/design/edge.md for the diagram.
 */
enum SessionState {
    /** The edge has claimed the client id, but has not yet read its claim back from Kafka. */
    CLAIMING,
    /** The claim is valid. The edge waits for the previous owner's last cursor. */
    ACQUIRING,
    /** The edge owns the client id, but has no session for it. A will may still have to be published. */
    EMPTY,
    /** The session has no connection. */
    OFFLINE,
    /** A connection has begun a new session, and waits until the session is stored. */
    BEGINNING,
    /** A connection is resuming an existing session, and waits until the session is stored. */
    RESUMING,
    /** The resumed session is stored. The connection waits for the session's interests to become active. */
    ACTIVATING,
    /** The client is connected, and its CONNACK has been sent. */
    ONLINE,
    /**
     * A later claim has won the client id. The edge waits until Kafka has acknowledged the client's writes in flight,
     * and then writes the session's last cursor.
     */
    RELEASING,
    /**
     * The claim was never valid. Either the client id belongs to another user, or the claim was an adoption of a
     * session that had been claimed again in the meantime.
     */
    VOID,
    /** The edge has released or deleted the claim. */
    GONE;

    /** A permitted change of state. Each constant lists its target, and then the states that it can start from. */
    enum Transition {
        CONFIRM(ACQUIRING, CLAIMING),
        REJECT(VOID, CLAIMING),
        RECOVER(EMPTY, CLAIMING),
        ACQUIRE(EMPTY, ACQUIRING),
        RESTORE(OFFLINE, EMPTY),
        BEGIN(BEGINNING, EMPTY),
        RESUME(RESUMING, OFFLINE),
        ACTIVATE(ACTIVATING, RESUMING),
        ACCEPT(ONLINE, BEGINNING, ACTIVATING),
        DISCONNECT(OFFLINE, BEGINNING, RESUMING, ACTIVATING, ONLINE),
        END(EMPTY, OFFLINE),
        LOSE(RELEASING, ACQUIRING, EMPTY, OFFLINE),
        RELEASE(GONE, RELEASING),
        DROP(GONE, CLAIMING, ACQUIRING, EMPTY);

        final SessionState target;

        @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
        final List<SessionState> sources;

        Transition(SessionState target, SessionState... sources) {
            this.target = target;
            this.sources = List.of(sources);
        }
    }

    /** Returns whether the edge has acquired the client id, and has not read a later claim. */
    boolean isOwned() {
        return this != CLAIMING && this != ACQUIRING && this != RELEASING && !isFinal();
    }

    /** Returns whether the claim has ended, so that the edge writes no more records under it. */
    boolean isFinal() {
        return this == VOID || this == GONE;
    }
}
