package io.hereabouts.rules.device;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.entity.EntityId;
import java.nio.ByteBuffer;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The input of a {@link Mapping}: an MQTT message, a row of a file, or a Kafka record. */
public interface MappingInput {

    /** Returns the bytes that the mapping decodes into {@code payload} and {@code text}. They are not changed. */
    ByteBuffer payload();

    /**
     * Returns the value of a variable such as {@code topic}, or a missing node if this input has none. An input that is
     * decoded already may also supply {@code payload}, and the mapping then does not decode the bytes.
     */
    JsonNode variable(String name);

    /** Returns the zone of a local time if the mapping names none, or empty if such a time is to be refused. */
    default Optional<ZoneId> defaultZone() {
        return Optional.of(ZoneOffset.UTC);
    }

    /**
     * Converts a local time to milliseconds since 1970. Daylight saving time makes some local times ambiguous, and
     * skips others.
     *
     * @param entity the entity that the time belongs to; null if there is none
     * @throws java.time.DateTimeException if the time is not accepted; the message gives the reason
     */
    long toMillis(LocalDateTime time, ZoneId zone, @Nullable EntityId entity);

    /** Returns the occurrence of a local time that is nearest to another time, both in milliseconds since 1970. */
    static long nearest(LocalDateTime time, ZoneId zone, long other) {
        ZonedDateTime zoned = time.atZone(zone);
        long earlier = zoned.withEarlierOffsetAtOverlap().toInstant().toEpochMilli();
        long later = zoned.withLaterOffsetAtOverlap().toInstant().toEpochMilli();
        return Math.abs(later - other) < Math.abs(earlier - other) ? later : earlier;
    }
}
