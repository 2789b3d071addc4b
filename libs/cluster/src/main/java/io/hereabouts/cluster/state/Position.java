package io.hereabouts.cluster.state;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.record.EntityStateBytes;
import io.hereabouts.schemas.record.UndecodableException;
import org.jspecify.annotations.Nullable;

/**
 * The last live fix of an entity. Times are epoch milliseconds.
 *
 * @param accuracy in meters; 0 if it is unknown
 * @param time the fix's own time, from which its age is counted
 */
public record Position(double lon, double lat, float accuracy, long time) {

    /**
     * Reads the position from a value of the Kafka topic {@code state}.
     *
     * @return null for a tombstone, and for an entity without a live fix
     * @throws UndecodableException if the value is not a valid state
     */
    public static @Nullable Position decode(byte @Nullable [] value) throws UndecodableException {
        if (value == null) {
            return null;
        }
        EntityState state = EntityStateBytes.upToFix(value);
        StateFix fix = state.getFix();
        if (fix == null || state.getReplayed()) {
            return null;
        }
        if (!Location.isValid(fix.getLon(), fix.getLat())) {
            throw new UndecodableException("the fix is outside lon -180..180, lat -90..90");
        }
        return new Position(fix.getLon(), fix.getLat(), fix.getAccuracy(), fix.getTime());
    }

    public Location location() {
        return new Location(lon, lat);
    }
}
