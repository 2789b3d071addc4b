package io.hereabouts.history;

import java.time.Duration;
import java.util.Locale;

/** Says what the field of a series is, and so how its values are summarized. */
public enum SeriesKind {
    /** Readings at intervals. Each reading counts once, in the step of its time. */
    SAMPLE,
    /** A value that holds until the next one, as from a sensor that reports changes. */
    LEVEL,
    /** A total that grows, and can restart at 0, as in a meter. */
    COUNTER,
    /** The meters that entities have traveled along their tracks. This kind has no field. */
    DISTANCE;

    /**
     * Parses a result of {@link #toString}.
     *
     * @throws IllegalArgumentException if the text is not such a result
     */
    public static SeriesKind parse(String text) {
        for (SeriesKind kind : values()) {
            if (kind.toString().equals(text)) {
                return kind;
            }
        }
        throw new IllegalArgumentException("is '" + text + "', expected sample, level, counter or distance");
    }

    /** A counter and a distance have a longer default, so that a device that reports daily may miss some days. */
    Duration defaultMaxAge() {
        return Duration.ofDays(this == LEVEL ? 1 : 7);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
