package io.hereabouts.schemas.geometry;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.LonLat;
import java.util.OptionalLong;

/**
 * A location as a device reports it, with an optional accuracy and time. Immutable.
 *
 * @param accuracy in meters; 0 if unknown. A negative or non-finite value is replaced by 0.
 * @param time when the device was at the location, in milliseconds since 1970; empty if the time of arrival applies
 */
public record ReportedLocation(Location location, float accuracy, OptionalLong time) {

    /**
     * The time of a location that is no fix, such as a point of the world model or the location of a gateway. It places
     * a message for the geofences of subscriptions, but moves no entity, causes no event, and is in no track.
     */
    public static final long NOT_MEASURED = -1;

    public ReportedLocation {
        accuracy = accuracy > 0 && Float.isFinite(accuracy) ? accuracy : 0;
    }

    /** Creates a reported location without an accuracy or a time. */
    public ReportedLocation(Location location) {
        this(location, 0, OptionalLong.empty());
    }

    /** Returns this location with the given time, or unchanged if the given time is empty. */
    public ReportedLocation dated(OptionalLong other) {
        return other.isEmpty() ? this : new ReportedLocation(location, accuracy, other);
    }

    /** Returns the same place as a location that is {@linkplain #NOT_MEASURED no fix}. */
    public ReportedLocation asNoFix() {
        return dated(OptionalLong.of(NOT_MEASURED));
    }

    /**
     * Converts this location to its Avro record.
     *
     * @param shown whether the edge adds the user property {@code location} when it delivers the publication
     */
    public LonLat toRecord(boolean shown) {
        return new LonLat(location.lon(), location.lat(), accuracy, shown, time.isPresent() ? time.getAsLong() : null);
    }
}
