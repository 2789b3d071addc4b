package io.hereabouts.schemas.geometry;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.LonLat;
import java.util.OptionalLong;

/**
 * A location as a device reports it. Immutable.
 *
 * @param accuracy in metres; 0 if unknown, which is also what a negative or infinite one becomes
 * @param time milliseconds since 1970; empty if it is as old as its receipt
 */
public record ReportedLocation(Location location, float accuracy, OptionalLong time) {

    public ReportedLocation {
        accuracy = accuracy > 0 && Float.isFinite(accuracy) ? accuracy : 0;
    }

    /** One without accuracy and time. */
    public ReportedLocation(Location location) {
        this(location, 0, OptionalLong.empty());
    }

    /** The same at another time, unless that is empty. */
    public ReportedLocation dated(OptionalLong other) {
        return other.isEmpty() ? this : new ReportedLocation(location, accuracy, other);
    }

    /** @param shown whether the edge adds it to the user properties at delivery */
    public LonLat toRecord(boolean shown) {
        return new LonLat(location.lon(), location.lat(), accuracy, shown, time.isPresent() ? time.getAsLong() : null);
    }
}
