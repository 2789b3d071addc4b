package io.hereabouts.bridge.session;

import io.hereabouts.schemas.avro.SessionClaim;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A record of what the edge last wrote under one claim, so that the next write contains only the changes. Confined to
 * the edge loop.
 */
final class WrittenSession {

    enum Cursor {
        NONE,
        WILLS_ONLY,
        EMPTY_QUEUE,
        /**
         * The cursor lists queued copies, but the session is not lagging. A later checkpoint of the edge therefore
         * replaces the cursor's offset.
         */
        CURRENT_QUEUE,
        /**
         * The session is offline or lagging, so the listed copies stay valid. The position of the {@link CursorSweep}
         * in a later checkpoint replaces the cursor's offset.
         */
        LISTED_QUEUE,

        /** The session must be restored from the cursor's own offset, whatever the edge's checkpoint says. */
        OWN_OFFSET;

        boolean hasQueue() {
            return this != NONE && this != WILLS_ONLY;
        }
    }

    /**
     * The last written value of each will and page of the session, by the name of its part. Immutable.
     */
    Map<String, Object> parts = Map.of();

    /** The tasks to run when Kafka has stored the next write of this session. */
    private List<Runnable> waiters = List.of();

    SessionState state = SessionState.CLAIMING;
    Cursor cursor = Cursor.NONE;

    /** True while the cursor waits for the {@link CursorSweep}. */
    boolean awaitsSweep;

    @Nullable
    SessionClaim claim;

    /** The session that was last written. It may have ended since then. */
    @Nullable
    Session session;

    /** The offset up to which the edge had read its deliveries when the cursor was written. */
    long offset;

    /** The time at which the cursor was written, in milliseconds since 1970. */
    long at;

    private @Nullable CompletableFuture<Void> nextWrite;

    /**
     * Returns a future that completes when Kafka has stored the next write of this session. All callers share one
     * future, so that futures do not pile up during an outage of Kafka.
     */
    CompletableFuture<Void> nextWrite() {
        if (nextWrite == null) {
            CompletableFuture<Void> stored = new CompletableFuture<>();
            addWaiter(() -> stored.complete(null));
            nextWrite = stored;
        }
        return nextWrite;
    }

    void addWaiter(Runnable task) {
        if (waiters.isEmpty()) {
            waiters = new ArrayList<>(2);
        }
        waiters.add(task);
    }

    void moveWaitersTo(List<Runnable> commit) {
        commit.addAll(waiters);
        waiters = List.of();
        nextWrite = null;
    }
}
