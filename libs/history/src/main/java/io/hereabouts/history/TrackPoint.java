package io.hereabouts.history;

import io.hereabouts.model.geofence.Location;
import java.nio.ByteBuffer;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A recorded message with a location. At most one of the two payloads is present, and neither is present if the payload
 * has more than 64 KiB, or if the fix is from another time than its message. Immutable.
 *
 * @param json the payload as it was published, if it is JSON
 * @param rawPayload any other payload, read-only
 */
public record TrackPoint(
        Cursor cursor,
        Location location,
        String topic,
        @Nullable String json,
        @Nullable ByteBuffer rawPayload,
        boolean replayed) {

    /** Returns the event time. */
    public Instant time() {
        return cursor.time();
    }
}
