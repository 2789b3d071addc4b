package io.hereabouts.history;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;

/**
 * Divides time into the steps of a series. A step begins when the clock of a time zone reaches a multiple of the
 * length, counted from 1970-01-01T00:00 on that clock. So a step of one day begins at local midnight, and has 23 or 25
 * hours if the clock is changed. Steps of up to an hour are repeated when the clock repeats an hour. Immutable.
 *
 * @param length a positive number of whole seconds
 */
public record Steps(Duration length, ZoneId zone) {

    public Steps {
        if (length.toSeconds() < 1 || length.toNanosPart() != 0) {
            throw new IllegalArgumentException("a step of " + length + " is not a positive number of whole seconds");
        }
    }

    /** Returns the start of the step that contains a time. */
    public Instant startOf(Instant time) {
        long clock = time.getEpochSecond() + zone.getRules().getOffset(time).getTotalSeconds();
        Instant start = Instant.ofEpochSecond(time.getEpochSecond() - Math.floorMod(clock, length.toSeconds()));
        ZoneOffsetTransition change = zone.getRules().previousTransition(time.plusNanos(1));
        if (change == null || start.isAfter(change.getInstant())) {
            return start;
        }
        return beginsStep(change, start)
                ? change.getInstant()
                : startOf(change.getInstant().minusNanos(1));
    }

    /** Returns the end of the step that begins at {@code start}. */
    public Instant endOf(Instant start) {
        long inside = 0;
        // No clock has ever been changed by more than a day.
        long outside = length.plusDays(2).toSeconds();
        while (outside - inside > 1) {
            long middle = (inside + outside) / 2;
            if (startOf(start.plusSeconds(middle)).isAfter(start)) {
                outside = middle;
            } else {
                inside = middle;
            }
        }
        return start.plusSeconds(outside);
    }

    /**
     * Returns whether a change of the clock begins a step, instead of making the current step shorter or longer.
     *
     * @param start the time at which the step would have begun if the clock had always had its new offset
     */
    private boolean beginsStep(ZoneOffsetTransition change, Instant start) {
        Duration jump = change.getDuration().abs();
        if (change.isGap()) {
            return !start.isBefore(change.getInstant().minus(jump));
        }
        // Havana sets its clocks back to midnight, which begins another hour but not another day.
        return start.equals(change.getInstant()) && length.compareTo(jump) <= 0;
    }
}
