package io.hereabouts.rules.device;

import io.hereabouts.model.text.TimeFormat;
import io.hereabouts.runtime.settings.StrictObject;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.TemporalAccessor;
import java.util.Optional;

/**
 * The keys {@code time}, {@code time-format} and {@code time-zone} of a publish rule, which extract the event time from
 * a message. Immutable.
 */
record TimeRule(RuleValue value, TimeFormat format, ZoneId zone) {

    /**
     * Parses the three keys. Returns empty if {@code time} is absent or invalid.
     * Problems are recorded in {@code written}.
     */
    static Optional<TimeRule> read(StrictObject written) {
        TimeFormat format = written.parsed("time-format", TimeFormat::of).orElse(TimeFormat.AUTO);
        ZoneId zone = written.parsed("time-zone", TimeFormat::zone).orElse(ZoneOffset.UTC);
        if (written.has("time-format") || written.has("time-zone")) {
            written.require("time");
        }
        if (written.has("time-zone") && !format.hasLocalTimes()) {
            written.problem("time-zone", format + " needs none");
        }
        return written.parsed("time", RuleValue::parse).map(value -> new TimeRule(value, format, zone));
    }

    /** Returns the time of a message, in milliseconds since 1970. */
    long millis(DeviceMessage message) throws MissingValueException {
        String text = value.text(message).strip();
        TemporalAccessor time;
        try {
            time = format.parse(text);
        } catch (DateTimeException e) {
            String advice = format == TimeFormat.AUTO ? "; set time-format for other formats" : "";
            throw new MissingValueException(value + " is '" + text + "', expected " + format + advice);
        }
        return time instanceof LocalDateTime local
                ? nearest(local.atZone(zone), message.arrival)
                : ((Instant) time).toEpochMilli();
    }

    /**
     * Converts a local time to milliseconds since 1970. When daylight saving time ends, a local time occurs twice, and
     * the occurrence nearer to the message's arrival is chosen. With a fixed choice, the fixes of one of the two hours
     * would be wrong by an hour.
     */
    private static long nearest(ZonedDateTime time, long arrival) {
        long earlier = time.withEarlierOffsetAtOverlap().toInstant().toEpochMilli();
        long later = time.withLaterOffsetAtOverlap().toInstant().toEpochMilli();
        return Math.abs(later - arrival) < Math.abs(earlier - arrival) ? later : earlier;
    }
}
