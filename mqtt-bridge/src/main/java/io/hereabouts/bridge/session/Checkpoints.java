package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.runtime.RunId;
import io.hereabouts.bridge.shared.SharedSubscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import java.util.List;

/**
 * Tracks the positions in an edge's deliveries that its checkpoints record, and deletes the deliveries that no session
 * needs any longer. Confined to the edge loop.
 */
final class Checkpoints {

    private final Peers peers;
    private final RunId run;
    private final DeliveryDispatcher deliveries;
    private final Outboxes outboxes;
    private final SharedSubscriptions shared;
    private final CursorSweep sweep;

    /** The position at which the current round began. */
    private LogPosition roundBegin;

    /** The position before which only lagging sessions have unacknowledged copies. */
    private LogPosition acknowledged;

    /** The position at which the edge continues to read after a restart. */
    private LogPosition read;

    private long commit;
    private long neededBefore;

    Checkpoints(Peers peers, RunId run, DeliveryDispatcher deliveries, Outboxes outboxes, SharedSubscriptions shared) {
        this.peers = peers;
        this.run = run;
        this.deliveries = deliveries;
        this.outboxes = outboxes;
        this.shared = shared;
        this.read = deliveries.position();
        this.roundBegin = read;
        this.acknowledged = peers.checkpoint(peers.self().value())
                .map(last -> LogPosition.acknowledged(read.edge(), last))
                .orElse(read);
        this.sweep = new CursorSweep(peers.checkpoint(peers.self().value())
                .map(last -> LogPosition.listed(read.edge(), last))
                .orElse(read));
    }

    CursorSweep sweep() {
        return sweep;
    }

    void beginRound() {
        roundBegin = deliveries.position();
        outboxes.nextRound();
    }

    /** Returns the offset of the deliveries at which the current round began. */
    long roundBegin() {
        return roundBegin.offset();
    }

    /** Moves the positions forward. May only be called for a commit that includes all changed sessions. */
    void advance(boolean endsRound) {
        if (endsRound) {
            acknowledged = roundBegin;
            sweep.endRound(acknowledged);
        }
        for (LogPosition candidate : List.of(roundBegin, deliveries.position())) {
            if (candidate.offset() <= shared.lowestRerouting()) {
                read = candidate;
            }
        }
    }

    /**
     * Returns the checkpoint that ends the next commit.
     *
     * @param stopped whether it is the last checkpoint of this run
     */
    SessionLog.Entry next(boolean stopped) {
        // After a log truncation, a restored session would otherwise skip the new deliveries at the reused offsets.
        roundBegin = roundBegin.atMost(deliveries.position());
        acknowledged = acknowledged.atMost(deliveries.position());
        sweep.limitTo(deliveries.position());
        EdgeCheckpoint.Builder checkpoint = EdgeCheckpoint.newBuilder()
                .setRun(run.value())
                .setCommit(++commit)
                .setStopped(stopped)
                .setAcknowledged(acknowledged.offset())
                .setAcknowledgedWatermarks(acknowledged.watermarks().toList())
                .setListed(sweep.listed().offset())
                .setListedWatermarks(sweep.listed().watermarks().toList())
                .setRead(read.offset())
                .setReadLeaderEpoch(read.leaderEpoch())
                .setReadWatermarks(read.watermarks().toList());
        shared.describe(checkpoint);
        return new SessionLog.Entry(key(), Framing.encode(checkpoint.build()));
    }

    /** Returns whether a session that only another release can read may depend on this edge's checkpoint. */
    boolean mayBeNeededByUnreadable() {
        return peers.registry().hasUnreadable();
    }

    SessionLog.Entry tombstone() {
        return new SessionLog.Entry(key(), null);
    }

    private SessionKey key() {
        return SessionKey.checkpoint(peers.self().value());
    }

    /** Returns whether a checkpoint that was read back is the one that {@link #next} has returned last. */
    boolean isLatest(EdgeCheckpoint checkpoint) {
        return checkpoint.getRun().equals(run.value()) && checkpoint.getCommit() == commit;
    }

    /**
     * Deletes the records of the edge's deliveries that no checkpoint, live queue or stored cursor needs. A record is
     * deleted only if it was not needed at the previous call either.
     *
     * @param limit an offset from which all records are kept
     */
    void deleteUnneededDeliveries(long limit) {
        DeliveryLog logs = deliveries.logs();
        EdgeId self = peers.self();
        long neededHere = Math.min(Math.min(sweep.listed().offset(), read.offset()), deliveries.lowestNeeded());
        long needed = Math.min(
                Math.min(neededHere, limit),
                peers.registry().lowestNeeded(logs.of(self).topic()).orElse(Long.MAX_VALUE));
        logs.deleteBefore(self, Math.min(needed, neededBefore));
        neededBefore = needed;
    }
}
