package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.DeliveryDispatcher;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Outbox;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.session.WrittenSession.Cursor;
import io.hereabouts.bridge.shared.SharedSubscriptions;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
 * before that offset, needs a new cursor of its own.
 *
 * <p>Performs no I/O. Confined to the edge loop.
 */
final class SessionWriter {

    private static final long MAX_COMMIT_BYTES = 8L << 20;

    /**
     * The number of deliveries after which the cursor of a lagging session is written again, even if the session has
     * not changed. This limits how many deliveries must be read when the session is restored.
     */
    private static final long REFRESH_RECORDS = 100_000;

    private static final long REFRESH_MILLIS = 600_000;
    private static final int REFRESHES_PER_ROUND = 1_000;

    /** The component that has the sessions to store, and that the writer notifies. */
    interface Owner {
        Map<String, OwnClaim> claims();

        /** Reports that the session was not written, because one of its records exceeds Kafka's size limit. */
        void tooLarge(OwnClaim own);

        /** Returns whether no session depends on this edge, so that its checkpoint may be deleted when it stops. */
        boolean isVacant();

        /** Called when Kafka has stored the checkpoint that ends a round. */
        void roundEnded();
    }

    private final Peers peers;
    private final String run;
    private final Executor loop;
    private final InstantSource clock;
    private final SessionLog log;
    private final SessionEncoder encoder;
    private final DeliveryDispatcher deliveries;
    private final SharedSubscriptions shared;
    private final OrphanedPages orphans;
    private final Owner owner;
    private final Set<OwnClaim> dirty = new LinkedHashSet<>();

    /** The claims of the sessions that were lagging when they were last written, the least recently written first. */
    private final Set<OwnClaim> laggingClaims = new LinkedHashSet<>();

    private List<SessionLog.Entry> entries = new ArrayList<>();
    private List<Runnable> waiters = new ArrayList<>();
    private long bytes;

    /** The tasks that wait for the commit in flight; null if no commit is in flight. */
    private @Nullable List<Runnable> committing;

    private LogPosition roundBegin;
    private LogPosition acknowledged;
    private LogPosition read;
    private long commit;
    private boolean scheduled;
    private boolean roundOver;
    private @Nullable CompletableFuture<Void> stopping;
    private boolean closed;

    SessionWriter(
            Peers peers,
            String run,
            Executor loop,
            InstantSource clock,
            SessionLog log,
            SessionEncoder encoder,
            DeliveryDispatcher deliveries,
            SharedSubscriptions shared,
            OrphanedPages orphans,
            Owner owner) {
        this.peers = peers;
        this.run = run;
        this.loop = loop;
        this.clock = clock;
        this.log = log;
        this.encoder = encoder;
        this.deliveries = deliveries;
        this.shared = shared;
        this.orphans = orphans;
        this.owner = owner;
        this.read = deliveries.position();
        this.roundBegin = read;
        this.acknowledged = peers.checkpoint(peers.self().value())
                .map(last -> LogPosition.acknowledged(read.edge(), last))
                .orElse(read);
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
            own.written.waiters.add(task);
            changed(own);
        }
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
        laggingClaims.remove(own);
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
        beginRound();
        for (OwnClaim own : owner.claims().values()) {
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

    /**
     * Returns the lowest offset of the edge's deliveries that its checkpoint or a live queue still needs. The offsets
     * in the stored cursors of lagging sessions are not included.
     */
    long lowestNeeded() {
        return Math.min(Math.min(acknowledged.offset(), read.offset()), deliveries.lowestNeeded());
    }

    /**
     * Handles a checkpoint of this edge that was read back. If the checkpoint ends the commit in flight, that commit is
     * complete, and the tasks that wait for it run.
     *
     * @param checkpoint null if the record was a tombstone
     */
    void confirmed(@Nullable EdgeCheckpoint checkpoint) {
        boolean isOwn =
                checkpoint == null ? closed : checkpoint.getRun().equals(run) && checkpoint.getCommit() == commit;
        List<Runnable> done = committing;
        if (isOwn && done != null) {
            committing = null;
            done.forEach(Runnable::run);
            deliveries.outboxes().flush();
            if (roundOver || !dirty.isEmpty() || !entries.isEmpty() || !waiters.isEmpty() || stopping != null) {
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
        boolean endsRound = roundOver || stopping != null;
        if (endsRound) {
            selectForRound();
        }
        for (String client : deliveries.outboxes().takeClientsNeedingCursor()) {
            OwnClaim own = owner.claims().get(client);
            if (own != null && own.written.cursor.hasQueue() && own.session != null && !own.session.outbox.isEmpty()) {
                dirty.add(own);
            }
        }
        while (!dirty.isEmpty() && bytes < MAX_COMMIT_BYTES) {
            OwnClaim own = dirty.iterator().next();
            dirty.remove(own);
            write(own, own.session != null && own.session.outbox.isLagging());
        }
        entries.addAll(0, orphans.takeRecords());
        boolean isComplete = dirty.isEmpty();
        if (isComplete) {
            entries.addAll(orphans.takeTombstones());
            advance(endsRound);
        }
        if (endsRound) {
            roundOver = false;
            beginRound();
            waiters.add(owner::roundEnded);
        }
        CompletableFuture<Void> stopped = isComplete ? stopping : null;
        if (stopped != null) {
            closed = true;
            waiters.add(() -> stopped.complete(null));
        }
        entries.add(new SessionLog.Entry(
                SessionKey.checkpoint(peers.self().value()),
                closed && owner.isVacant() ? null : Framing.encode(checkpoint())));
        log.append(entries);
        committing = waiters;
        entries = new ArrayList<>();
        waiters = new ArrayList<>();
        bytes = 0;
    }

    private void beginRound() {
        roundBegin = deliveries.position();
        deliveries.outboxes().nextRound();
    }

    private void advance(boolean endsRound) {
        if (endsRound) {
            acknowledged = roundBegin;
        }
        for (LogPosition candidate : List.of(roundBegin, deliveries.position())) {
            if (candidate.offset() <= shared.lowestRerouting()) {
                read = candidate;
            }
        }
    }

    private void selectForRound() {
        for (String client : deliveries.outboxes().takeActiveClients()) {
            OwnClaim own = owner.claims().get(client);
            if (own != null && own.session != null && isOutdated(own.written, own.session.outbox)) {
                dirty.add(own);
            }
        }
        laggingClaims.stream()
                .takeWhile(own -> needsRefresh(own.written))
                .limit(stopping == null ? REFRESHES_PER_ROUND : Long.MAX_VALUE)
                .forEach(dirty::add);
    }

    private boolean isOutdated(WrittenSession written, Outbox outbox) {
        // The consumer's offset decreases if the edge's Kafka topic of deliveries was deleted and created again.
        boolean rewound = deliveries.position().offset() < written.offset;
        return switch (written.cursor) {
            case NONE, WILLS_ONLY -> false;
            case EMPTY_QUEUE -> rewound || outbox.isLagging();
            case CURRENT_QUEUE ->
                rewound || outbox.isLagging() || (outbox.hasChanged() && roundBegin.offset() <= written.offset);
            case LAGGING_QUEUE -> rewound || outbox.hasChanged();
        };
    }

    private boolean needsRefresh(WrittenSession written) {
        long behind = deliveries.position().offset() - written.offset;
        return behind > 0
                && (stopping != null || behind >= REFRESH_RECORDS || clock.millis() - written.at >= REFRESH_MILLIS);
    }

    private void write(OwnClaim own, boolean lagging) {
        List<SessionLog.Entry> next = new ArrayList<>();
        encoder.encode(own, lagging, clock.millis(), next);
        laggingClaims.remove(own);
        if (own.written.cursor == Cursor.LAGGING_QUEUE) {
            laggingClaims.add(own);
        }
        if (next.stream().anyMatch(entry -> size(entry) > TopicCatalogue.MAX_VALUE_BYTES)) {
            next.removeIf(entry -> entry.value() != null && !entry.key().part().equals(SessionKey.CLAIM));
            loop.execute(() -> owner.tooLarge(own));
        }
        entries.addAll(next);
        bytes += next.stream().mapToLong(SessionWriter::size).sum();
        own.written.moveWaitersTo(waiters);
    }

    private static int size(SessionLog.Entry entry) {
        return entry.value() == null ? 0 : entry.value().length;
    }

    private EdgeCheckpoint checkpoint() {
        EdgeCheckpoint.Builder checkpoint = EdgeCheckpoint.newBuilder()
                .setRun(run)
                .setCommit(++commit)
                .setStopped(closed)
                .setAcknowledged(acknowledged.offset())
                .setAcknowledgedWatermarks(acknowledged.watermarks().toList())
                .setRead(read.offset())
                .setReadWatermarks(read.watermarks().toList());
        shared.describe(checkpoint);
        return checkpoint.build();
    }
}
