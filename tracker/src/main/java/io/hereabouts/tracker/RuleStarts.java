package io.hereabouts.tracker;

import io.hereabouts.rules.store.RuleTimes;
import io.hereabouts.tracker.rules.PendingRules;
import io.hereabouts.tracker.rules.ReplacedRules;
import io.hereabouts.tracker.rules.ResolvedRules;
import io.hereabouts.tracker.time.ClockSetBack;
import io.hereabouts.tracker.time.TimerClock;
import java.util.function.LongSupplier;

/**
 * Decides which rules have started at the position of a task in its partition. A rule applies to the publications that
 * Kafka has stored after it, however late the task reads them. So does the change or the removal of a rule.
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

    /** The epoch of the rules in use. A task never returns to older rules, which would end visits and alarms. */
    private long epoch;

    /** The end of the earlier version that is in use, or was last in use; 0 if there is none. */
    private long replacedUntil;

    /** The end of the last earlier version that the task has used and left; 0 if there is none. */
    private long changedAt;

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

    /**
     * Returns whether a new task must wait with its sweep and its timers, because it cannot tell yet which version it
     * has reached. The clock of the timers can be far behind the rules that the task's predecessor has used.
     */
    boolean awaitsPosition(ResolvedRules newest) {
        return !newest.replaced().isEmpty()
                && lastAppendedAt == 0
                && Math.abs(systemTime.getAsLong() - readAt) <= IDLE_MILLIS_AFTER_BACKLOG;
    }

    /** Returns the version of the rules that applies at the position of the task. */
    ResolvedRules versionOf(ResolvedRules newest) {
        for (ReplacedRules version : newest.replaced()) {
            if (version.rules().epoch() >= epoch && isAhead(version.until(), position())) {
                if (version.until() != replacedUntil) {
                    changedAt = replacedUntil;
                    replacedUntil = version.until();
                }
                epoch = version.rules().epoch();
                return version.rules();
            }
        }
        changedAt = replacedUntil;
        epoch = newest.epoch();
        return newest;
    }

    /** Returns whether a time lies between a position and the present. */
    private boolean isAhead(long time, long position) {
        return ClockSetBack.isBetween(time, position) && !ClockSetBack.isBetween(time, systemTime.getAsLong());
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
        return PendingRules.of(times, added -> isAhead(added, position));
    }

    /** Returns the time of the last new rule, or of the last change in a backlog, that the task has reached, or 0. */
    long lastStart(RuleTimes times) {
        long position = position();
        return Math.max(changedAt, times.latestOf(added -> !ClockSetBack.isBetween(added, position)));
    }
}
