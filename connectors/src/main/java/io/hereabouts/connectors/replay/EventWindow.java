package io.hereabouts.connectors.replay;

import io.hereabouts.model.text.TimeFormat;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.TemporalAccessor;
import java.util.List;
import java.util.Optional;

/**
 * The range of event times to replay, in milliseconds since 1970-01-01T00:00Z. Immutable.
 *
 * @param from the start, inclusive
 * @param to the end, exclusive; must be after {@code from}
 */
public record EventWindow(long from, long to) {

    public static final EventWindow ALL = new EventWindow(Long.MIN_VALUE, Long.MAX_VALUE);

    public EventWindow {
        if (from >= to) {
            throw new IllegalArgumentException(
                    Instant.ofEpochMilli(from) + " is not before " + Instant.ofEpochMilli(to));
        }
    }

    /**
     * Returns a copy of this window that starts at the given time.
     *
     * @param time an ISO 8601 time, or a date, which means midnight; without an offset it is in the mapping's time zone
     * @throws IllegalArgumentException if the time is malformed, ambiguous, or not before the end of the window
     */
    public EventWindow from(String time, RowMapping mapping) {
        return new EventWindow(millis(time, mapping), to);
    }

    /**
     * Returns a copy of this window that ends just before the given time, which is parsed as by {@link #from(String,
     * RowMapping)}.
     */
    public EventWindow to(String time, RowMapping mapping) {
        return new EventWindow(from, millis(time, mapping));
    }

    boolean contains(long eventTime) {
        return eventTime >= from && eventTime < to;
    }

    private static long millis(String time, RowMapping mapping) {
        TemporalAccessor found = parse(time);
        if (found instanceof Instant absolute) {
            return absolute.toEpochMilli();
        }
        LocalDateTime local = (LocalDateTime) found;
        ZoneId zone = Optional.ofNullable(mapping.zone())
                .orElseThrow(() -> new IllegalArgumentException(
                        "'" + time + "' has no offset, and the mapping no time zone; write " + local + "Z for UTC"));
        List<ZoneOffset> offsets = zone.getRules().getValidOffsets(local);
        if (offsets.size() != 1) {
            throw new IllegalArgumentException("'" + time + "' "
                    + (offsets.isEmpty() ? "does not exist" : "occurs twice") + " in " + zone
                    + "; write it with an offset, such as " + local + "+01:00");
        }
        return local.toInstant(offsets.get(0)).toEpochMilli();
    }

    private static TemporalAccessor parse(String time) {
        try {
            return time.length() <= "2024-03-31".length()
                    ? LocalDate.parse(time).atStartOfDay()
                    : TimeFormat.ISO.parse(time);
        } catch (DateTimeException e) {
            throw new IllegalArgumentException(
                    "'" + time + "' is not a time such as 2024-03-31T05:00, 2024-03-31T05:00+02:00 or 2024-03-31", e);
        }
    }
}
