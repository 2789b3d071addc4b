package io.hereabouts.bridge.event;

import io.hereabouts.model.geofence.Location;

/**
 * Where a moving thing was, by one publication. Times are milliseconds since 1970.
 *
 * @param thing the entity or, with U+0000 before its id, the publishing client
 * @param accuracy metres; 0 if unknown
 * @param time when it was there
 * @param arrival when the publication was stored
 * @param offset of its delivery
 */
public record Fix(String thing, Location location, double accuracy, long time, long arrival, long offset) {}
