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
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The key {@code time} or {@code expires} of a mapping, which extracts a time from a message. Both keys use the same
 * {@code time-format} and {@code time-zone}. Immutable.
 *
 * @param zone null if the mapping names none
 */
record TimeRule(
        RuleValue value, TimeFormat format, @Nullable ZoneId zone) {

    /**
     * Parses the key with its format and zone. Returns empty if the key is absent or invalid.
     * Problems are recorded in {@code written}.
     */
    static Optional<TimeRule> read(StrictObject written, String key, Scope scope) {
        TimeFormat format = written.parsed("time-format", TimeFormat::of).orElse(TimeFormat.AUTO);
        ZoneId zone = written.parsed("time-zone", TimeFormat::zone).orElse(null);
        if (written.has("time-zone") && !format.hasLocalTimes()) {
            written.problem("time-zone", format + " needs none");
        }
        // The timestamp of a Kafka record has its own format, which can differ from that of the record's other times.
        TimeFormat ofKey = written.is(key, "kafka.timestamp") ? TimeFormat.of("epoch-millis") : format;
        return written.parsed(key, scope::time).map(value -> new TimeRule(value, ofKey, zone));
    }

    /** Returns whether the object has {@code time-format} or {@code time-zone}. */
    static boolean hasOptions(StrictObject written) {
        return written.has("time-format") || written.has("time-zone");
    }

    /**
     * Returns the time at which a message ends, in milliseconds since 1970, or empty if the message has no such value.
     * If daylight saving time makes a local time ambiguous, the later instant applies. A local time needs
     * {@code time-zone}, because no arrival shows in which zone an end is.
     */
    OptionalLong end(Evaluation evaluation) throws MissingValueException {
        if (value.isEmpty(evaluation)) {
            return OptionalLong.empty();
        }
        TemporalAccessor time = parse(value.text(evaluation).strip());
        if (!(time instanceof LocalDateTime local)) {
            return OptionalLong.of(((Instant) time).toEpochMilli());
        }
        Instant end = local.atZone(zoneOf(local, evaluation))
                .withLaterOffsetAtOverlap()
                .toInstant();
        if (zone == null) {
            throw withoutZone(local);
        }
        return OptionalLong.of(end.toEpochMilli());
    }

    /** Returns the time of a message about an entity, in milliseconds since 1970. */
    long millis(Evaluation evaluation, @Nullable EntityId entity) throws MissingValueException {
        return millisOfFix(evaluation, entity, OptionalLong.empty());
    }

    /** Returns the time of a fix like {@link #millis}, for a message whose own time may be known. */
    long millisOfFix(Evaluation evaluation, @Nullable EntityId entity, OptionalLong ofMessage)
            throws MissingValueException {
        TemporalAccessor time = parse(value.text(evaluation).strip());
        // A fixed offset, as in a guessed rule, is wrong for half of the year where the clocks change.
        evaluation.isZoneInDoubt = time instanceof LocalDateTime && (zone == null || zone instanceof ZoneOffset);
        try {
            if (!(time instanceof LocalDateTime local)) {
                return ((Instant) time).toEpochMilli();
            }
            // A replay resolves a repeated hour by the order of an entity's times, which an older fix would break.
            return ofMessage.isPresent()
                    ? MappingInput.nearest(local, zoneOf(local, evaluation), ofMessage.getAsLong())
                    : evaluation.input.toMillis(local, zoneOf(local, evaluation), entity);
        } catch (DateTimeException e) {
            throw MissingValueException.rejection(String.valueOf(e.getMessage()));
        }
    }

    private ZoneId zoneOf(LocalDateTime local, Evaluation evaluation) throws MissingValueException {
        if (zone != null) {
            return zone;
        }
        return evaluation.input.defaultZone().orElseThrow(() -> withoutZone(local));
    }

    private static MissingValueException withoutZone(LocalDateTime local) {
        return new MissingValueException(
                local + " has no offset from UTC; add time-zone to the mapping, such as Europe/Berlin or UTC");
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
