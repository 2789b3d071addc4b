package io.hereabouts.schemas.mqtt;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.descriptor.AreaCodec;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Removes forged user properties from a publication that a field edge or an uplink has relayed. A property is forged if
 * an edge would not have accepted it in a PUBLISH, or if it contradicts the record. ACLs and routers read the record's
 * key and fields, but subscribers read its user properties, so the two must agree. Stateless.
 */
final class RelayedProperties {

    private RelayedProperties() {}

    /**
     * Returns the publication's user properties without the forged ones, in their original order.
     *
     * @param fromUplink whether the publication comes from Kafka, where a source may have set {@code kafka-topic}
     */
    static List<UserProperty> withoutForged(Publication publication, boolean fromUplink, UserPropertyNames names) {
        List<UserProperty> kept = new ArrayList<>();
        Set<String> seen = new HashSet<>();
        for (UserProperty property : publication.getUserProperties()) {
            String name = property.getName();
            String value = property.getValue();
            boolean isGenuine;
            if (name.equals(names.location())) {
                isGenuine = seen.add(name) && isSentLocation(value, publication.getLocation());
            } else if (name.equals(names.geofence())) {
                // The record contains the area of an ENTITY geofence. Only an ordinary edge can look that up.
                String geofence = publication.getGeofence();
                isGenuine = seen.add(name) && (value.equals(geofence) || (fromUplink && AreaCodec.isText(geofence)));
            } else if (name.equals(names.eventTime())) {
                isGenuine = seen.add(name) && Timestamps.parse(value).isPresent();
            } else if (name.equals(names.replayed())) {
                isGenuine = seen.add(name) && ReplayedProperty.isValid(value);
            } else if (names.reserved().contains(name)) {
                isGenuine = fromUplink && name.equals(names.kafkaTopic());
            } else {
                isGenuine = !name.equals(names.entity()) && !RetainedAge.isAge(property);
            }
            if (isGenuine) {
                kept.add(property);
            }
        }
        return kept;
    }

    /**
     * Returns whether the text of a {@code location} property equals the location by which the publication is routed.
     * Returns false if that location is marked as {@code shown}, because the edge then adds the property itself.
     */
    private static boolean isSentLocation(String text, @Nullable LonLat routedAt) {
        try {
            return routedAt != null
                    && !routedAt.getShown()
                    && GeofenceCodec.readLocation(text).equals(new Location(routedAt.getLon(), routedAt.getLat()));
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}
