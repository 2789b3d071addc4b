package io.hereabouts.rules.device;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.TimeFormat;
import io.hereabouts.runtime.settings.StrictObject;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.TemporalAccessor;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The keys {@code time}, {@code time-format} and {@code time-zone} of a mapping, which extract the event time from
 * a message. Immutable.
 */
record TimeRule(RuleValue value, TimeFormat format, ZoneId zone) {

    /**
     * Parses the three keys. Returns empty if {@code time} is absent or invalid.
     * Problems are recorded in {@code written}.
     */
    static Optional<TimeRule> read(StrictObject written, Scope scope) {
        TimeFormat format = written.parsed("time-format", TimeFormat::of).orElse(TimeFormat.AUTO);
        ZoneId zone = written.parsed("time-zone", TimeFormat::zone).orElse(ZoneOffset.UTC);
        if (written.has("time-format") || written.has("time-zone")) {
            written.require("time");
        }
        if (written.has("time-zone") && !format.hasLocalTimes()) {
            written.problem("time-zone", format + " needs none");
        }
        return written.parsed("time", scope::time).map(value -> new TimeRule(value, format, zone));
    }

    /** Returns the time of a message about an entity, in milliseconds since 1970. */
    long millis(Evaluation evaluation, @Nullable EntityId entity) throws MissingValueException {
        TemporalAccessor time = parse(value.text(evaluation).strip());
        try {
            return time instanceof LocalDateTime local
                    ? evaluation.input.toMillis(local, zone, entity)
                    : ((Instant) time).toEpochMilli();
        } catch (DateTimeException e) {
            throw MissingValueException.rejection(String.valueOf(e.getMessage()));
        }
    }

    private TemporalAccessor parse(String text) throws MissingValueException {
        try {
            return format.parse(text);
        } catch (DateTimeException e) {
            String advice = format == TimeFormat.AUTO ? "; set time-format for other formats" : "";
            throw new MissingValueException(value + " is '" + text + "', expected " + format + advice);
        }
    }
}
