package io.hereabouts.tracker;

import io.hereabouts.rules.store.RuleTimes;
import io.hereabouts.tracker.rules.PendingRules;
import io.hereabouts.tracker.time.ClockSetBack;
import io.hereabouts.tracker.time.TimerClock;
import java.util.function.LongSupplier;

/**
 * Decides which rules have started at the position of a task in its partition. A rule applies to the publications that
 * Kafka has stored after it, however late the task reads them.
 *
 * <p>In doubt, a rule applies, because an event too many is better than a lost one. The rule and the publications can
 * be on different brokers, so the rule starts earlier by the tolerance of {@link ClockSetBack}. A rule with a time in
 * the future applies at once, because a clock has been set back since it was stored. Times are epoch milliseconds.
 * Confined to the task's stream thread.
 */
final class RuleStarts {

    /** The time without a record after which a task has reached the present, if its last record was current. */
    private static final long IDLE_MILLIS = 5_000;

    /** The same time after an old record, when the task may only be waiting for its turn or for a rebalance. */
    private static final long IDLE_MILLIS_AFTER_BACKLOG = 30_000;

    private final LongSupplier processedUntil;
    private final LongSupplier systemTime;

    /** The append time of the last record; 0 before the first one. */
    private long lastAppendedAt;

    private long readAt;
    private PendingRules lastPending = PendingRules.NONE;
    private long changes;

    /** @param processedUntil see {@link TimerClock#processedUntil} */
    RuleStarts(LongSupplier processedUntil, LongSupplier systemTime) {
        this.processedUntil = processedUntil;
        this.systemTime = systemTime;
        this.readAt = systemTime.getAsLong();
    }

    void recordRead(long appendedAt) {
        lastAppendedAt = appendedAt;
        readAt = systemTime.getAsLong();
    }

    /** Returns the time that the task has reached. The clock of the timers alone would need a running edge. */
    long position() {
        long now = systemTime.getAsLong();
        long idle = ClockSetBack.isBetween(readAt, lastAppendedAt) ? IDLE_MILLIS_AFTER_BACKLOG : IDLE_MILLIS;
        return Math.abs(now - readAt) > idle ? now : Math.max(lastAppendedAt, processedUntil.getAsLong());
    }

    boolean hasBacklog() {
        return ClockSetBack.isBetween(systemTime.getAsLong(), position());
    }

    PendingRules pending(RuleTimes times) {
        PendingRules pending = findPending(times);
        if (!pending.equals(lastPending)) {
            lastPending = pending;
            changes++;
        }
        return pending;
    }

    /** Returns how often the result of {@link #pending} has changed. A short backlog can pass between two sweeps. */
    long changes() {
        return changes;
    }

    private PendingRules findPending(RuleTimes times) {
        long position = position();
        if (!ClockSetBack.isBetween(times.latest(), position)) {
            return PendingRules.NONE;
        }
        long now = systemTime.getAsLong();
        return PendingRules.of(
                times, added -> ClockSetBack.isBetween(added, position) && !ClockSetBack.isBetween(added, now));
    }

    /** Returns when the newest rule was added that the task has reached; 0 if there is none. */
    long lastStart(RuleTimes times) {
        long position = position();
        return times.latestOf(added -> !ClockSetBack.isBetween(added, position));
    }
}
