package io.hereabouts.model.text;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.OptionalLong;

/** Timestamps of RFC 3339 as milliseconds since 1970. No state. */
public final class Timestamps {

    private static final long FIRST = Instant.parse("0000-01-01T00:00:00Z").toEpochMilli();
    private static final long LAST = Instant.parse("9999-12-31T23:59:59.999Z").toEpochMilli();
    private static final int LAST_YEAR = 9_999;

    private Timestamps() {}

    /** Empty unless the text is like {@code 2024-03-01T12:00:00.5+01:00}. */
    public static OptionalLong parse(String text) {
        try {
            OffsetDateTime time = OffsetDateTime.parse(text.replace(' ', 'T'));
            return Math.abs(time.getYear()) > LAST_YEAR
                    ? OptionalLong.empty()
                    : inRange(time.toInstant().toEpochMilli());
        } catch (DateTimeParseException e) {
            return OptionalLong.empty();
        }
    }

    /** Empty unless its year has four digits. */
    public static OptionalLong inRange(long millis) {
        return millis >= FIRST && millis <= LAST ? OptionalLong.of(millis) : OptionalLong.empty();
    }

    /** In UTC, with milliseconds unless they are 0. */
    public static String format(long millis) {
        return Instant.ofEpochMilli(millis).toString();
    }
}
