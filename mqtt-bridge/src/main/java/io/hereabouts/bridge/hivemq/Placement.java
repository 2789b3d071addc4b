package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.general.UserProperties;
import io.hereabouts.bridge.delivery.MessageFences;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import org.jspecify.annotations.Nullable;

/**
 * Where a message is published, and where its subscribers must be. Immutable.
 *
 * @param geofence as it was sent, and valid
 */
record Placement(@Nullable Location location, @Nullable String geofence) {

    /** What the user properties of a PUBLISH or a will say. */
    static Placement read(UserProperties properties, UserPropertyNames names) throws RefusedException {
        Location location = location(properties, names);
        String geofence = only(properties, names.geofence(), PublishRules.Reason.GEOFENCE);
        try {
            if (geofence != null) {
                MessageFences.read(geofence);
            }
        } catch (IllegalArgumentException e) {
            throw RefusedException.invalid(PublishRules.Reason.GEOFENCE, names.geofence() + ": " + e.getMessage());
        }
        return new Placement(location, geofence);
    }

    /** The user property {@code location}; null if there is none. */
    static @Nullable Location location(UserProperties properties, UserPropertyNames names) throws RefusedException {
        String text = only(properties, names.location(), PublishRules.Reason.LOCATION);
        try {
            return text == null ? null : GeofenceCodec.readLocation(text);
        } catch (IllegalArgumentException e) {
            throw RefusedException.invalid(PublishRules.Reason.LOCATION, names.location() + ": " + e.getMessage());
        }
    }

    private static @Nullable String only(UserProperties properties, String name, PublishRules.Reason reason)
            throws RefusedException {
        String found = null;
        for (com.hivemq.extension.sdk.api.packets.general.UserProperty property : properties.asList()) {
            if (property.getName().equals(name)) {
                if (found != null) {
                    throw RefusedException.invalid(
                            reason,
                            name + ": expected one, found "
                                    + properties.getAllForName(name).size());
                }
                found = property.getValue();
            }
        }
        return found;
    }

    /**
     * The same at the client's location, which may be null, unless it has one of its own.
     *
     * @throws RefusedException if that leaves {@code AROUND} without a center
     */
    Placement orAt(@Nullable Location ofClient) throws RefusedException {
        if (location != null) {
            return this;
        }
        if (ofClient == null && geofence != null && MessageFences.read(geofence) instanceof Geofence.Around) {
            throw RefusedException.invalid(
                    PublishRules.Reason.GEOFENCE, "geofence: AROUND needs a location, and the client has none");
        }
        return ofClient == null ? this : new Placement(ofClient, geofence);
    }

    boolean isEmpty() {
        return location == null && geofence == null;
    }
}
