package io.hereabouts.model.event;

import io.hereabouts.model.geofence.Location;

/**
 * The position of a moving thing, as one publication reports it. Times are milliseconds since 1970.
 *
 * @param thing the entity id or, without an entity, U+0000 followed by the publisher's client id
 * @param accuracy the accuracy of the location in meters; 0 if it is unknown
 * @param time when the thing was at the location, as the publication reports it; see {@link MessageTime}
 * @param arrival when an edge received the publication. If the publication did not come over MQTT, or if the edge's
 *     clock is behind, it is when Kafka stored the publication.
 * @param isLive false if the publication is marked as replayed
 * @param offset the offset of the Kafka record
 * @param appendedAt the timestamp of that record
 */
public record Fix(
        String thing,
        Location location,
        double accuracy,
        long time,
        long arrival,
        boolean isLive,
        long offset,
        long appendedAt) {}
