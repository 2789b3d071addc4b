package io.hereabouts.bridge.delivery;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import org.jspecify.annotations.Nullable;

/** The result of testing a location against an area. Only {@link #INSIDE} passes the test. */
public enum Containment {
    INSIDE,
    OUTSIDE,
    NO_LOCATION,
    /** The area depends on the subscriber's location or on the world model, and is not known now. */
    NO_AREA;

    static Containment of(@Nullable Location location, @Nullable Area area) {
        if (location == null) {
            return NO_LOCATION;
        }
        if (area == null) {
            return NO_AREA;
        }
        return area.covers(location) ? INSIDE : OUTSIDE;
    }
}
