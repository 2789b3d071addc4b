package io.hereabouts.connectors.replay;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.rules.device.Derivation.Derived;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A valid row, converted into the values of a publication.
 *
 * @param eventTime milliseconds since 1970-01-01T00:00Z
 * @param file the index of the row's file among the replayed files, starting at 0
 * @param line the line number in that file, starting at 1
 * @param publicationId 32 hexadecimal digits, from {@link PublicationIds}
 * @param location the row's position, which is 0,0 if the device had no fix; null if the row has none
 * @param accuracy the accuracy of the position in meters; 0 if it is unknown
 * @param fixTime the time of the position in milliseconds since 1970; empty if that is the time of the row
 * @param geofence the valid text of the message's geofence; null if it has none
 * @param expires when the message ends, in milliseconds since 1970
 */
record ReplayedReading(
        long eventTime,
        int file,
        long line,
        EntityId entity,
        TopicName topic,
        String publicationId,
        String payload,
        @Nullable Location location,
        float accuracy,
        OptionalLong fixTime,
        @Nullable String geofence,
        OptionalLong expires) {

    /** Orders by event time. Readings with the same time are ordered by file, and then by line number. */
    static final Comparator<ReplayedReading> BY_TIME = Comparator.comparingLong(ReplayedReading::eventTime)
            .thenComparingInt(ReplayedReading::file)
            .thenComparingLong(ReplayedReading::line);

    private static final Location NO_FIX = new Location(0, 0);

    /** Converts a derived publication that has an entity. */
    static ReplayedReading of(Derived derived, long eventTime, int file, long line, String id, String payload) {
        Metadata metadata = derived.metadata();
        ReportedLocation at = metadata.location();
        return new ReplayedReading(
                eventTime,
                file,
                line,
                Objects.requireNonNull(metadata.entity()),
                derived.topic(),
                id,
                payload,
                at != null ? at.location() : metadata.hasRejectedPosition() ? NO_FIX : null,
                at == null ? 0 : at.accuracy(),
                at == null || at.time().equals(metadata.time()) ? OptionalLong.empty() : at.time(),
                metadata.geofence(),
                metadata.expires());
    }

    boolean hasEnded(long now) {
        return expires.isPresent() && expires.getAsLong() <= now;
    }

    /** @param now the time from which the Message Expiry Interval counts, in milliseconds since 1970 */
    Publication publication(
            RowMapping mapping, String publisher, List<UserProperty> properties, UserPropertyNames names, long now) {
        List<UserProperty> all = new ArrayList<>(properties);
        if (geofence != null) {
            all.add(new UserProperty(names.geofence(), geofence));
        }
        if (fixTime.isPresent()) {
            // Without this property, the time of the fix would count as the time of the message.
            all.add(new UserProperty(names.eventTime(), Timestamps.format(eventTime)));
        }
        return new Publication(
                topic.value(),
                location == null || location.isNoFix()
                        ? null
                        : new ReportedLocation(location, accuracy, fixTime).toRecord(/* shown= */ true),
                geofence,
                publicationId,
                publisher,
                "",
                mapping.qos(),
                mapping.retain(),
                eventTime,
                Metadata.expiryInterval(expires, now),
                1,
                "application/json",
                null,
                null,
                all,
                ByteBuffer.wrap(payload.getBytes(StandardCharsets.UTF_8)));
    }

    /** Returns whether the row's position is 0,0. Its publication then has no location. */
    boolean isNoFix() {
        return location != null && location.isNoFix();
    }
}
