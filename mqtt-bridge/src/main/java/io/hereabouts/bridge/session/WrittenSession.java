package io.hereabouts.bridge.session;

import io.hereabouts.schemas.avro.SessionClaim;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The result of the last write under a claim, so that the next write holds only changes. Confined to the edge loop. */
final class WrittenSession {

    /** The kind of cursor that was written. */
    enum Cursor {
        NONE,
        WILLS_ONLY,
        EMPTY_QUEUE,
        /** The cursor lists queued copies, but a later checkpoint of the edge supersedes its offset. */
        CURRENT_QUEUE,
        /** The session is behind the edge's checkpoint, so only the cursor says where the session stands. */
        LAGGING_QUEUE;

        boolean hasQueue() {
            return this != NONE && this != WILLS_ONLY;
        }
    }

    /** The object from which each part was encoded, by the part's name. Excludes claim, cursor and subscriptions. */
    final Map<String, Object> parts = new LinkedHashMap<>(2);

    /**
     * The object from which each subscription was encoded, by the part's name. Subscriptions are not in {@link #parts},
     * because a write visits only the changed subscriptions.
     */
    final Map<String, Object> subscriptions = new LinkedHashMap<>(2);

    /** The tasks to run when Kafka has the next write. */
    final List<Runnable> waiters = new ArrayList<>(0);

    SessionState state = SessionState.CLAIMING;
    Cursor cursor = Cursor.NONE;

    @Nullable
    SessionClaim claim;

    /** The session that the parts belong to. It may have ended since. */
    @Nullable
    Session session;

    /** The offset of the edge's consumer when the cursor was written. */
    long offset;

    /** When the cursor was written, in milliseconds since 1970. */
    long at;

    private @Nullable CompletableFuture<Void> nextWrite;

    /** Completes when Kafka has the next write. Callers share the future, so that none pile up during an outage. */
    CompletableFuture<Void> nextWrite() {
        if (nextWrite == null) {
            CompletableFuture<Void> stored = new CompletableFuture<>();
            waiters.add(() -> stored.complete(null));
            nextWrite = stored;
        }
        return nextWrite;
    }

    void moveWaitersTo(List<Runnable> commit) {
        commit.addAll(waiters);
        waiters.clear();
        nextWrite = null;
    }
}
