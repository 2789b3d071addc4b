package io.hereabouts.testkit.oracle;

import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import org.jspecify.annotations.Nullable;

/**
 * A publication as its publisher sent it, as input for the {@link Oracle}.
 *
 * @param id an id that is unique in the test, and that the test can recover from a delivered message
 * @param publisher the client id of the publisher
 * @param topic the topic name
 * @param entity the id of the physical entity that the publication is about, or null if it has none
 * @param qos 0, 1 or 2
 * @param geofence the area in which a subscriber must be to receive the publication; null for anywhere
 */
public record Published(
        String id,
        String publisher,
        String topic,
        @Nullable String entity,
        int qos,
        @Nullable Location location,
        @Nullable Circle geofence) {

    /** Creates a publication without a location and without a geofence. */
    public Published(String id, String publisher, String topic, @Nullable String entity, int qos) {
        this(id, publisher, topic, entity, qos, null, null);
    }
}
