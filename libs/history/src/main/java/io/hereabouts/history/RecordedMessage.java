package io.hereabouts.history;

import io.hereabouts.model.geofence.Location;
import java.nio.ByteBuffer;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A recorded message of an entity. Its payloads are those of a {@link TrackPoint}. Immutable.
 *
 * @param location null if the message has reported none, like that of a fixed sensor
 * @param isStray whether the location is a stray fix, which a track omits
 */
public record RecordedMessage(
        Cursor cursor,
        @Nullable Location location,
        boolean isStray,
        String topic,
        @Nullable String json,
        @Nullable ByteBuffer rawPayload,
        boolean replayed) {

    /** Returns the event time. */
    public Instant time() {
        return cursor.time();
    }

    /** Returns the message as a point of its entity's track; null if it has no location, or is a stray fix. */
    public @Nullable TrackPoint fix() {
        return location == null || isStray ? null : new TrackPoint(cursor, location, topic, json, rawPayload, replayed);
    }

    RecordedMessage asStray() {
        return new RecordedMessage(cursor, location, /* isStray= */ true, topic, json, rawPayload, replayed);
    }

    /** Returns the size of the parts that a publisher can make large, roughly in bytes. */
    int size() {
        return topic.length() + (json == null ? 0 : json.length()) + (rawPayload == null ? 0 : rawPayload.capacity());
    }
}
