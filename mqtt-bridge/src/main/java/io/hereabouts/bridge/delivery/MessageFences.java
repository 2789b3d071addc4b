package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.schemas.geometry.GeofenceCodec;

/**
 * Parses the geofences that publishers attach to messages. Recent results are cached, because a publisher usually sends
 * the same geofence many times. Thread-safe.
 */
public final class MessageFences {

    /**
     * The limit on the total text length of the cached geofences. A parsed polygon takes about twenty bytes for each
     * character.
     */
    private static final int MAX_CHARACTERS = 1 << 20;

    private static final int ENTRY_CHARACTERS = 100;

    /**
     * The limit on the segments of a polygon that reach one latitude. It keeps a point-in-polygon test at a few
     * microseconds, which matters because no quota is charged for testing subscribers against a message's geofence.
     */
    private static final int MAX_SEGMENTS_AT_ONE_LATITUDE = 400;

    private static final LruCache<String, Geofence> CACHE =
            new LruCache<>(MAX_CHARACTERS, (text, fence) -> ENTRY_CHARACTERS + text.length());

    private MessageFences() {}

    /**
     * Parses the geofence of a message. The result is an {@link Area} or an {@code AROUND} geofence.
     *
     * @throws IllegalArgumentException if the text is invalid, too complex, or names an entity
     */
    public static Geofence read(String text) {
        Geofence geofence;
        synchronized (CACHE) {
            geofence = CACHE.get(text);
        }
        if (geofence == null) {
            geofence = GeofenceCodec.readSent(text);
            if (geofence instanceof Geofence.OfEntity) {
                throw new IllegalArgumentException("ENTITY is for subscriptions only");
            }
            if (geofence instanceof Geofence.AroundEntity) {
                throw new IllegalArgumentException("AROUND with an entity is for subscriptions only");
            }
            if (geofence instanceof Polygons polygons
                    && polygons.segmentsAtOneLatitude() > MAX_SEGMENTS_AT_ONE_LATITUDE) {
                throw new IllegalArgumentException(
                        "geometry is too complex for a message: " + polygons.segmentsAtOneLatitude()
                                + " of its segments reach one latitude, the limit is " + MAX_SEGMENTS_AT_ONE_LATITUDE);
            }
            synchronized (CACHE) {
                CACHE.put(text, geofence);
            }
        }
        return geofence;
    }
}
