package io.hereabouts.bridge.session;

import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.outbox.Outbox;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.session.WrittenSession.Cursor;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Stores the sessions of an edge by group commit. A commit consists of the records of all changed sessions, followed by
 * the edge's checkpoint. The commit is complete when the edge has read that checkpoint back. By then the edge has also
 * read every earlier claim of other edges. An edge that has lost a session therefore never acts on a write that the new
 * owner has not seen.
 *
 * <p>A client that acknowledges its messages promptly causes no writes. Each round of one second ends with a checkpoint
 * at the offset of the deliveries where the round began. Only a <em>lagging</em> session, which still has a copy from
 * before that offset, needs a new cursor of its own. The cursor of a lagging or offline session lists its queue, and
 * the {@link CursorSweep} adds later copies to it.
 *
 * <p>Performs no I/O. Confined to the edge loop.
 */
final class SessionWriter {

    private static final long MAX_COMMIT_BYTES = 8L << 20;

    /**
     * The number of deliveries after which a cursor with its own offset is written again, even if the session has
     * not changed. This limits how many deliveries must be read when the session is restored.
     */
    private static final long REFRESH_RECORDS = 100_000;

    private static final long REFRESH_MILLIS = 600_000;

    /**
     * What happens when a commit is complete.
     *
     * @param stopped the result of {@link #stop} if this is the last commit; otherwise null
     */
    private record Commit(
            List<Runnable> waiters,
            boolean endsRound,
            @Nullable CompletableFuture<Void> stopped) {}

    private final Executor loop;
    private final InstantSource clock;
    private final SessionLog log;
    private final OwnClaims claims;
    private final SessionEncoder encoder;
    private final DeliveryDispatcher deliveries;
    private final Outboxes outboxes;
    private final Checkpoints checkpoints;
    private final CursorSweep sweep;
    private final OrphanedPages orphans;
    private final HeldInterests held;
    private final SequencedSet<OwnClaim> dirty = new LinkedHashSet<>();

    private List<SessionLog.Entry> entries = new ArrayList<>();
    private List<Runnable> waiters = new ArrayList<>();
    private long bytes;

    /** The commit in flight; null if there is none. */
    private @Nullable Commit committing;

    private boolean scheduled;
    private boolean roundOver;
    private @Nullable CompletableFuture<Void> stopping;
    private boolean closed;

    SessionWriter(
            Executor loop,
            InstantSource clock,
            SessionLog log,
            OwnClaims claims,
            SessionEncoder encoder,
            DeliveryDispatcher deliveries,
            Outboxes outboxes,
            Checkpoints checkpoints,
            OrphanedPages orphans,
            HeldInterests held) {
        this.loop = loop;
        this.clock = clock;
        this.log = log;
        this.claims = claims;
        this.encoder = encoder;
        this.deliveries = deliveries;
        this.outboxes = outboxes;
        this.checkpoints = checkpoints;
        this.sweep = checkpoints.sweep();
        this.orphans = orphans;
        this.held = held;
    }

    /** Includes the claim and its session in the next commit. */
    void changed(OwnClaim own) {
        if (!own.state().isFinal()) {
            dirty.add(own);
            schedule();
        }
    }

    /**
     * Runs the task once Kafka has stored the current state of the session. If the edge has already given up the claim,
     * the task runs without waiting for a write.
     */
    void whenStored(OwnClaim own, Runnable task) {
        if (own.state().isFinal()) {
            loop.execute(task);
        } else {
            own.written.addWaiter(task);
            changed(own);
        }
    }

    /** Adds the sessions of these clients to the next commit. The result completes with that commit. */
    CompletableFuture<Void> store(List<String> clients) {
        clients.stream().map(claims::get).filter(Objects::nonNull).forEach(this::write);
        CompletableFuture<Void> stored = new CompletableFuture<>();
        afterCommit(() -> stored.complete(null));
        return stored;
    }

    /** Continues with the stored cursor of a session that was offline before this edge's restart, and is unchanged. */
    void keep(OwnClaim own, long storedOffset) {
        own.written.state = own.state();
        own.written.cursor = Cursor.LISTED_QUEUE;
        own.written.offset = storedOffset;
        sweep.addRecovered(own);
    }

    /** Runs the task when the next commit is complete. By then Kafka has stored all records added so far. */
    void afterCommit(Runnable task) {
        waiters.add(task);
        schedule();
    }

    /**
     * Encodes the current state of the session at once, and adds the records to the next commit. The cursor is written
     * as lagging, so it is valid without the edge's checkpoint.
     */
    void writeNow(OwnClaim own) {
        write(own, true);
    }

    /** Adds tombstones to the next commit for a claim whose session has ended, and for all its records. */
    void delete(OwnClaim own) {
        if (own.written.claim != null) {
            write(own, true);
            delete(own.key(SessionKey.CLAIM));
        }
        forget(own);
    }

    void delete(SessionKey key) {
        put(key, null);
    }

    /** Adds a record to the next commit. */
    void put(SessionKey key, byte @Nullable [] value) {
        entries.add(new SessionLog.Entry(key, value));
        schedule();
    }

    /** Cancels the claim's pending write. The tasks that waited for the write run after the next commit. */
    void forget(OwnClaim own) {
        own.written.awaitsSweep = false;
        dirty.remove(own);
        own.written.moveWaitersTo(waiters);
        schedule();
    }

    /** Schedules the commit that ends the current round. Must be called every {@link Peers#ROUND}. */
    void endRound() {
        roundOver = true;
        schedule();
    }

    /**
     * Writes the remaining changes and a last checkpoint. Deletes the checkpoint if no session depends on the edge.
     *
     * @return completes when Kafka has the last commit
     */
    CompletableFuture<Void> stop() {
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        stopping = stopped;
        checkpoints.beginRound();
        for (OwnClaim own : claims.all()) {
            if (own.session != null && !own.session.received.toList().isEmpty()) {
                own.session.received.freeze();
                dirty.add(own);
            }
        }
        schedule();
        return stopped;
    }

    /** Stops all further commits, because the edge has stopped or has been fenced. */
    void abandon() {
        closed = true;
    }

    /** Returns whether no session depends on this edge, so that its checkpoint may be deleted when it stops. */
    boolean isVacant() {
        return claims.isEmpty() && held.isEmpty() && orphans.isEmpty() && !checkpoints.mayBeNeededByUnreadable();
    }

    /**
     * Handles a checkpoint of this edge that was read back. If the checkpoint ends the commit in flight, that commit is
     * complete, and the tasks that wait for it run.
     *
     * @param checkpoint null if the record was a tombstone
     * @param roundEnded runs after those tasks if the commit ends a round
     */
    void confirmed(@Nullable EdgeCheckpoint checkpoint, Runnable roundEnded) {
        boolean isOwn = checkpoint == null ? closed : checkpoints.isLatest(checkpoint);
        Commit done = committing;
        if (isOwn && done != null) {
            committing = null;
            done.waiters.forEach(Runnable::run);
            if (done.endsRound) {
                roundEnded.run();
            }
            if (done.stopped != null) {
                done.stopped.complete(null);
            }
            outboxes.flush();
            if (roundOver
                    || sweep.hasDueCursors()
                    || !dirty.isEmpty()
                    || !entries.isEmpty()
                    || !waiters.isEmpty()
                    || stopping != null) {
                schedule();
            }
        }
    }

    /**
     * Schedules a commit, unless one is already scheduled or in flight. The commit runs after the tasks that are queued
     * on the edge loop, so that it includes the changes of all these tasks.
     */
    void schedule() {
        if (!scheduled && committing == null) {
            scheduled = true;
            loop.execute(() -> {
                scheduled = false;
                commit();
            });
        }
    }

    private void commit() {
        if (closed || committing != null) {
            return;
        }
        if (deliveries.takeRewind()) {
            // The stored offsets may lie beyond new deliveries. The old checkpoint reveals that to whoever restores a
            // session, so it may advance only after all cursors have been stored again.
            claims.all().stream()
                    .filter(own -> own.written.cursor.hasQueue() && !own.state().isFinal())
                    .forEach(dirty::add);
        }
        boolean endsRound = roundOver || stopping != null;
        if (endsRound) {
            selectForRound();
        }
        for (String client : outboxes.takeClientsNeedingCursor()) {
            OwnClaim own = claims.get(client);
            if (own != null && own.written.cursor.hasQueue() && own.session != null && !own.session.outbox.isEmpty()) {
                dirty.add(own);
            }
        }
        while (!dirty.isEmpty() && bytes < MAX_COMMIT_BYTES) {
            OwnClaim own = dirty.getFirst();
            dirty.remove(own);
            write(own);
        }
        sweep.writeSome(this::write);
        entries.addAll(0, orphans.takeRecords());
        boolean isComplete = dirty.isEmpty();
        if (isComplete) {
            entries.addAll(orphans.takeTombstones());
            checkpoints.advance(endsRound);
        }
        if (endsRound) {
            roundOver = false;
            checkpoints.beginRound();
        }
        CompletableFuture<Void> stopped = isComplete ? stopping : null;
        if (stopped != null) {
            closed = true;
        }
        entries.add(closed && isVacant() ? checkpoints.tombstone() : checkpoints.next(closed));
        log.append(entries);
        committing = new Commit(waiters, endsRound, stopped);
        entries = new ArrayList<>();
        waiters = new ArrayList<>();
        bytes = 0;
    }

    private void selectForRound() {
        for (String client : outboxes.takeActiveClients()) {
            OwnClaim own = claims.get(client);
            if (own == null || own.session == null) {
                continue;
            }
            if (isOutdated(own.written, own.session.outbox)) {
                dirty.add(own);
            } else if (needsRefresh(own.written, own.session.outbox)) {
                sweep.add(own);
            }
        }
        if (stopping != null) {
            claims.all().stream().filter(OwnClaim::needsSweep).forEach(dirty::add);
        }
    }

    private boolean isOutdated(WrittenSession written, Outbox outbox) {
        // The consumer's offset decreases if the edge's Kafka topic of deliveries was deleted and created again.
        boolean rewound = deliveries.position().offset() < written.offset;
        return switch (written.cursor) {
            case NONE, WILLS_ONLY -> false;
            case EMPTY_QUEUE -> rewound || outbox.isLagging();
            case CURRENT_QUEUE ->
                rewound || outbox.isLagging() || (outbox.hasChanged() && checkpoints.roundBegin() <= written.offset);
            case LISTED_QUEUE -> rewound || outbox.hasChanged() || outbox.needsOwnOffset();
            case OWN_OFFSET -> rewound || outbox.hasChanged();
        };
    }

    private boolean needsRefresh(WrittenSession written, Outbox outbox) {
        if (written.cursor != Cursor.OWN_OFFSET) {
            return written.cursor == Cursor.LISTED_QUEUE && outbox.hasUnlistedChanges();
        }
        long behind = deliveries.position().offset() - written.offset;
        return behind > 0
                && (stopping != null || behind >= REFRESH_RECORDS || clock.millis() - written.at >= REFRESH_MILLIS);
    }

    /** Adds a session that stays on this edge to the commit, and returns the number of bytes. */
    private long write(OwnClaim own) {
        long before = bytes;
        Session session = own.session;
        write(own, session != null && (session.connection == null || session.outbox.isLagging()));
        return bytes - before;
    }

    private void write(OwnClaim own, boolean lagging) {
        List<SessionLog.Entry> next = new ArrayList<>();
        encoder.encode(own, lagging, clock.millis(), next);
        own.written.awaitsSweep = false;
        if (hasOversized(next)) {
            next.removeIf(entry -> entry.value() != null && !entry.key().part().equals(SessionKey.CLAIM));
            loop.execute(() -> own.driver.tooLarge(own));
        }
        for (SessionLog.Entry entry : next) {
            entries.add(entry);
            bytes += size(entry);
        }
        own.written.moveWaitersTo(waiters);
    }

    private static boolean hasOversized(List<SessionLog.Entry> entries) {
        for (SessionLog.Entry entry : entries) {
            if (size(entry) > TopicCatalogue.MAX_VALUE_BYTES) {
                return true;
            }
        }
        return false;
    }

    private static int size(SessionLog.Entry entry) {
        return entry.value() == null ? 0 : entry.value().length;
    }
}
