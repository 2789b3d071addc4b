package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.LogPosition;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.ToLongFunction;

/**
 * Rewrites the cursors of the offline and lagging sessions that have received new copies, at a limited rate.
 *
 * <p>A sweep begins at a position in the deliveries, and writes each cursor that lacks a copy from before that
 * position. The edge's checkpoint then records the position as {@link #listed}, and a restored session reads only the
 * deliveries after it. A session that has received nothing is never visited. No commit waits for a sweep, so a
 * broadcast to a million offline sessions only makes the sweep longer. Confined to the edge loop.
 */
final class CursorSweep {

    private static final long BYTES_PER_COMMIT = 128 << 10;
    private static final long BYTES_PER_ROUND = 4 << 20;

    /** The cost of a cursor that needs no write, which limits how many of them one commit examines. */
    private static final long SKIPPED_BYTES = 4;

    /**
     * The average bytes per round that sweeps may write for one session. Sweeps of large cursors are therefore further
     * apart.
     */
    private static final long SESSION_BYTES_PER_ROUND = 20;

    private static final long MIN_PAUSE_ROUNDS = 10;
    private static final long MAX_PAUSE_ROUNDS = 300;

    /** The number of deliveries that ends the pause between two sweeps early. */
    private static final long MAX_PAUSE_RECORDS = 100_000;

    private final Deque<OwnClaim> waiting = new ArrayDeque<>();
    private LogPosition listed;

    /** The position at which the last sweep began. */
    private LogPosition target;

    /** The number of claims at the head of {@link #waiting} that belong to the current sweep. */
    private int remaining;

    private long bytesInRound;
    private long bytesInSweep;
    private int cursorsInSweep;
    private long pausedRounds = MAX_PAUSE_ROUNDS;

    CursorSweep(LogPosition listed) {
        this.listed = listed;
        this.target = listed;
    }

    /** Returns the position before which the cursors that follow the checkpoint list every copy. */
    LogPosition listed() {
        return listed;
    }

    /** Includes a cursor in the next sweep, unless the cursor is written for another reason before then. */
    void add(OwnClaim own) {
        if (!own.written.awaitsSweep) {
            own.written.awaitsSweep = true;
            waiting.add(own);
        }
    }

    /**
     * Holds {@link #listed} back for a session that catches up from there after a restart. The next sweep waits for a
     * whole pause, because most sessions have caught up by then, and need no new cursor.
     */
    void addRecovered(OwnClaim own) {
        add(own);
        pausedRounds = 0;
    }

    /**
     * Ends a round, and begins the next sweep if that is due.
     *
     * @param position each cursor that lacks a copy from before this position must have been {@linkplain #add added}
     */
    void endRound(LogPosition position) {
        bytesInRound = 0;
        if (remaining > 0) {
            return;
        }
        pausedRounds++;
        while (!waiting.isEmpty() && !waiting.element().written.awaitsSweep) {
            waiting.remove();
        }
        if (waiting.isEmpty()) {
            target = position;
        }
        listed = target;
        if (!waiting.isEmpty() && isPauseOver(position)) {
            target = position;
            remaining = waiting.size();
            cursorsInSweep = remaining;
            bytesInSweep = 0;
            pausedRounds = 0;
        }
    }

    /** Moves the sweep back to the position if it is beyond it. */
    void limitTo(LogPosition position) {
        listed = listed.atMost(position);
        target = target.atMost(position);
    }

    private boolean isPauseOver(LogPosition position) {
        long rounds = bytesInSweep / Math.max(1, cursorsInSweep) / SESSION_BYTES_PER_ROUND;
        return pausedRounds >= Math.clamp(rounds, MIN_PAUSE_ROUNDS, MAX_PAUSE_ROUNDS)
                || position.offset() - listed.offset() >= MAX_PAUSE_RECORDS;
    }

    /** Returns whether more cursors may be written in this round. */
    boolean hasDueCursors() {
        return remaining > 0 && bytesInRound < BYTES_PER_ROUND;
    }

    /**
     * Writes as many due cursors as one commit should carry.
     *
     * @param write adds a session to the commit, and returns the number of bytes
     */
    void writeSome(ToLongFunction<OwnClaim> write) {
        long limit = bytesInRound + BYTES_PER_COMMIT;
        while (hasDueCursors() && bytesInRound < limit) {
            OwnClaim own = waiting.remove();
            remaining--;
            long bytes = own.needsSweep() ? write.applyAsLong(own) : SKIPPED_BYTES;
            own.written.awaitsSweep = false;
            bytesInRound += bytes;
            bytesInSweep += bytes;
        }
    }
}
