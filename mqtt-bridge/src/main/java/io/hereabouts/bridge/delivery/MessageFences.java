package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.schemas.descriptor.AreaCodec;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import java.util.Optional;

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

    private static final LruCache<String, Geofence> CACHE =
            new LruCache<>(MAX_CHARACTERS, (text, fence) -> ENTRY_CHARACTERS + text.length());

    private MessageFences() {}

    /**
     * Parses a geofence that a client has sent. The result is an {@link Area} or an {@code AROUND} geofence.
     *
     * @throws IllegalArgumentException if the text is invalid, too complex, or names an entity
     */
    public static Geofence read(String text) {
        if (AreaCodec.isText(text)) {
            throw new IllegalArgumentException("expected WKT, GeoJSON, CIRCLE, ENVELOPE, AROUND or ENTITY");
        }
        return readStored(text);
    }

    /** Parses the geofence in a record like {@link #read}, but also accepts the result of {@link #write}. */
    static Geofence readStored(String text) {
        Geofence geofence;
        synchronized (CACHE) {
            geofence = CACHE.get(text);
        }
        if (geofence == null) {
            geofence = AreaCodec.isText(text) ? AreaCodec.readText(text) : GeofenceCodec.readSent(text);
            check(geofence);
            synchronized (CACHE) {
                CACHE.put(text, geofence);
            }
        }
        return geofence;
    }

    /** Returns the geofence if the text is a valid {@code ENTITY (id)}. Parses no geometry. */
    public static Optional<Geofence.OfEntity> entityIn(String text) {
        try {
            return text.strip().regionMatches(/* ignoreCase= */ true, 0, "ENTITY", 0, "ENTITY".length())
                    ? Optional.of((Geofence.OfEntity) GeofenceCodec.readSent(text))
                    : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns the text that replaces {@code ENTITY (id)} in a record, so that no reader needs the world model.
     *
     * @throws IllegalArgumentException if the area is too complex
     */
    public static String write(Polygons ofEntity) {
        check(ofEntity);
        return AreaCodec.writeText(ofEntity);
    }

    private static void check(Geofence geofence) {
        if (geofence instanceof Geofence.OfEntity) {
            throw new IllegalArgumentException(
                    "ENTITY is not supported in wills, in explanations, or if a rule derives publications");
        }
        if (geofence instanceof Geofence.AroundEntity) {
            throw new IllegalArgumentException("AROUND with an entity is for subscriptions only");
        }
        if (geofence instanceof Polygons polygons
                && polygons.segmentsAtOneLatitude() > GeofenceCodec.MAX_SEGMENTS_AT_ONE_LATITUDE) {
            throw new IllegalArgumentException("geometry is too complex for a message: "
                    + polygons.segmentsAtOneLatitude() + " of its segments reach one latitude, the limit is "
                    + GeofenceCodec.MAX_SEGMENTS_AT_ONE_LATITUDE);
        }
    }
}
