package io.hereabouts.model.event;

import io.hereabouts.model.geofence.Location;

/**
 * The position of a moving thing according to one publication. Times are milliseconds since 1970.
 *
 * @param thing the entity id or, without an entity, U+0000 followed by the publisher's client id
 * @param accuracy the accuracy in metres; 0 if it is unknown
 * @param time when the thing was at the location
 * @param arrival when the publication was stored
 * @param offset the offset of the delivery
 */
public record Fix(String thing, Location location, double accuracy, long time, long arrival, long offset) {}
