package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.delivery.MessageFences;
import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.descriptor.AreaCodec;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The location and the geofence of a message. Immutable.
 *
 * @param location where the message was published; null if unknown
 * @param byRule whether the location comes from a publish rule
 * @param geofence the area in which subscribers must be, as valid text for the record; null for none
 */
record Placement(
        @Nullable ReportedLocation location,
        boolean byRule,
        @Nullable String geofence) {

    /**
     * Parses the location and the geofence in the user properties of a PUBLISH or a will.
     *
     * @param ofRule the location to use if the message has no user property {@code location}
     * @param area the result of {@link MessageFences#write} if the geofence is {@code ENTITY}; otherwise null
     */
    static Placement read(
            UserProperties properties,
            UserPropertyNames names,
            @Nullable ReportedLocation ofRule,
            @Nullable String area)
            throws RefusedException {
        ReportedLocation sent = location(properties, names);
        ReportedLocation location = sent == null ? ofRule : sent;
        OptionalLong time = eventTime(properties, names);
        String geofence = only(properties, names.geofence(), Reason.GEOFENCE);
        try {
            if (area != null) {
                geofence = area;
            } else if (geofence != null) {
                MessageFences.read(geofence);
            }
        } catch (IllegalArgumentException e) {
            throw new RefusedException(Reason.GEOFENCE, names.geofence() + ": " + e.getMessage());
        }
        return location == null
                ? new Placement(null, false, geofence)
                : new Placement(location.dated(time), sent == null, geofence);
    }

    /** Parses the user property {@code event-time} into milliseconds since 1970. Returns empty if it is absent. */
    static OptionalLong eventTime(UserProperties properties, UserPropertyNames names) throws RefusedException {
        String text = only(properties, names.eventTime(), Reason.EVENT_TIME);
        OptionalLong time = text == null ? OptionalLong.empty() : Timestamps.parse(text);
        if (text != null && time.isEmpty()) {
            throw new RefusedException(
                    Reason.EVENT_TIME, names.eventTime() + ": expected RFC 3339, such as 2024-03-01T12:00:00Z");
        }
        return time;
    }

    /** Parses the user property {@code replayed}. Returns false if it is absent. */
    static boolean isReplayed(UserProperties properties, UserPropertyNames names) throws RefusedException {
        String text = only(properties, names.replayed(), Reason.REPLAYED);
        if (text != null && !ReplayedProperty.isValid(text)) {
            throw new RefusedException(Reason.REPLAYED, names.replayed() + ": expected true or false");
        }
        return Boolean.parseBoolean(text);
    }

    /** Parses the user property {@code location}. Returns null if it is absent. */
    static @Nullable ReportedLocation location(UserProperties properties, UserPropertyNames names)
            throws RefusedException {
        String text = only(properties, names.location(), Reason.LOCATION);
        try {
            return text == null ? null : GeofenceCodec.readReported(text);
        } catch (IllegalArgumentException e) {
            throw new RefusedException(Reason.LOCATION, names.location() + ": " + e.getMessage());
        }
    }

    private static @Nullable String only(UserProperties properties, String name, Reason reason)
            throws RefusedException {
        List<String> values = properties.values(name);
        if (values.size() > 1) {
            throw new RefusedException(reason, name + ": expected one, found " + values.size());
        }
        return values.isEmpty() ? null : values.get(0);
    }

    /**
     * Returns a placement with {@code ofClient} as its location if this placement has no location. Otherwise returns
     * this placement.
     *
     * @param ofClient the fallback location; may be null
     * @throws RefusedException if the geofence is {@code AROUND} and there is still no location for its center
     */
    Placement withFallbackLocation(@Nullable ReportedLocation ofClient) throws RefusedException {
        if (location != null) {
            return this;
        }
        if (ofClient == null
                && geofence != null
                && !AreaCodec.isText(geofence)
                && MessageFences.read(geofence) instanceof Geofence.Around) {
            throw new RefusedException(
                    Reason.GEOFENCE,
                    "geofence: AROUND needs a location, and the client has none that applies to this message");
        }
        return ofClient == null ? this : new Placement(ofClient, false, geofence);
    }
}
