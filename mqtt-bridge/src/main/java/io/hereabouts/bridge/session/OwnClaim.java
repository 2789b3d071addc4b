package io.hereabouts.bridge.session;

import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.kafka.SessionKey;
import org.jspecify.annotations.Nullable;

/** This edge's claim of a client id, with its {@link SessionState} and its session. Confined to the edge loop. */
final class OwnClaim {

    /**
     * Drives the state of a claim. Work that finishes in a later task of the edge loop, such as a commit or the
     * publication of a will, reports back to the driver of the claim for which it was started.
     */
    interface Driver {
        /** Performs all steps that are now possible for a client id: its hand-over, its connect, or its removal. */
        void advance(String client);

        /** Ends a session that was not written, because one of its records exceeds Kafka's size limit. */
        void tooLarge(OwnClaim own);
    }

    final String client;
    final String id;
    final Driver driver;
    final WrittenSession written = new WrittenSession();
    SessionClaim claim;

    /** The client's session. Null before a session is restored or created, and after the session has ended. */
    @Nullable
    Session session;

    private SessionState state = SessionState.CLAIMING;

    OwnClaim(String client, String id, SessionClaim claim, Driver driver) {
        this.client = client;
        this.id = id;
        this.claim = claim;
        this.driver = driver;
    }

    SessionState state() {
        return state;
    }

    /**
     * Changes the state.
     *
     * @throws IllegalStateException if the transition cannot start from the current state, which is a bug
     */
    void apply(SessionState.Transition transition) {
        if (!transition.sources.contains(state)) {
            throw new IllegalStateException("Cannot " + transition + " client " + client + " in state " + state);
        }
        state = transition.target;
    }

    /** Returns whether the {@link CursorSweep} has to write the cursor before the checkpoint may move on. */
    boolean needsSweep() {
        return written.awaitsSweep
                && (session == null
                        || written.cursor != WrittenSession.Cursor.LISTED_QUEUE
                        || session.outbox.hasUnlistedChanges()
                        || session.outbox.needsOwnOffset());
    }

    void advance() {
        driver.advance(client);
    }

    SessionKey key(String part) {
        return new SessionKey(client, id, part);
    }
}
