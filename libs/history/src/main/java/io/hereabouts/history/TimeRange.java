package io.hereabouts.history;

import java.time.Instant;

/** The times from {@code from}, inclusive, to {@code to}, exclusive. Immutable. */
public record TimeRange(Instant from, Instant to) {

    /** All times that a message can have. */
    public static final TimeRange ALL =
            new TimeRange(Instant.parse("0000-01-01T00:00:00Z"), Instant.parse("+10000-01-01T00:00:00Z"));

    public TimeRange {
        if (to.isBefore(from)) {
            throw new IllegalArgumentException("the range ends at " + to + ", before it begins at " + from);
        }
    }
}
