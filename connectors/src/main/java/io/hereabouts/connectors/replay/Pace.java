package io.hereabouts.connectors.replay;

import java.time.Duration;

/**
 * The timing of a replay. Immutable.
 *
 * @param speed the ratio of event time to real time
 * @param maxGapMillis the longest pause between two events, in event time; a longer pause is shortened to this value,
 *     which must be positive
 */
public record Pace(Speed speed, long maxGapMillis) {

    /** The pace that sends all rows without waiting. */
    public static final Pace MAX = new Pace(Speed.MAX, Long.MAX_VALUE);

    public Pace {
        if (maxGapMillis <= 0) {
            throw new IllegalArgumentException("expected a duration above 0");
        }
    }

    public Pace withSpeed(Speed value) {
        return new Pace(value, maxGapMillis);
    }

    /**
     * Returns a copy that shortens longer pauses in event time to this duration.
     *
     * @throws IllegalArgumentException if the duration is less than a millisecond
     */
    public Pace withMaxGap(Duration value) {
        return new Pace(speed, value.toMillis());
    }
}
