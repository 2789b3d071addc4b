package io.hereabouts.bridge.session;

import io.hereabouts.schemas.avro.SessionClaim;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What the {@link SessionWriter} has written under one claim. Owned by the edge's thread. */
final class WrittenSession {

    /** By part, what its value was made of; the cursor is not among them. */
    final Map<String, Object> parts = new LinkedHashMap<>(2);

    /** To be run when Kafka has the next write. */
    final List<Runnable> waiters = new ArrayList<>(0);

    /** The same for the session's connection; it ends with that, so that none piles up while Kafka is down. */
    @Nullable
    Runnable connectWaiter;

    @Nullable
    SessionClaim claim;

    boolean hasCursor;

    /** Whether the parts are of a session that has ended. */
    boolean ended;

    /** Whether the records of earlier claims are deleted. */
    boolean isSole;

    boolean hasQueue;
    boolean lagging;
    boolean listsCopies;

    /** Where the edge's consumer stood when the cursor was written, and when that was. */
    long offset;

    long at;

    void moveWaitersTo(List<Runnable> commit) {
        commit.addAll(waiters);
        waiters.clear();
        if (connectWaiter != null) {
            commit.add(connectWaiter);
            connectWaiter = null;
        }
    }
}
