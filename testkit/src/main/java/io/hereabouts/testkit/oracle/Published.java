package io.hereabouts.testkit.oracle;

import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import org.jspecify.annotations.Nullable;

/**
 * A publication as its publisher sent it.
 *
 * @param id names it; unique in a test, and found again in what is delivered
 * @param publisher client id of the publisher
 * @param topic topic name
 * @param entity id of the physical entity whose state it is, null for plain MQTT
 * @param qos 0, 1 or 2
 * @param geofence where its subscribers must be
 */
public record Published(
        String id,
        String publisher,
        String topic,
        @Nullable String entity,
        int qos,
        @Nullable Location location,
        @Nullable Circle geofence) {

    /** One without location and geofence. */
    public Published(String id, String publisher, String topic, @Nullable String entity, int qos) {
        this(id, publisher, topic, entity, qos, null, null);
    }
}
