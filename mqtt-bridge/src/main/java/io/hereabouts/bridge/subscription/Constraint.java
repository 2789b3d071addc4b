package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.filter.ContentFilter;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a subscription demands of a publication besides its topic filter: all of neighborhood (spaPS), geofence
 * (GeoBroker) and content filter that it has. Routers select candidates by {@link #neighborhood}; the edge makes the
 * exact tests. {@link ConstraintParser} makes one from a SUBSCRIBE, and {@link SubscriptionCodec} stores it. Immutable.
 *
 * @param id by which the client knows it; it may have one subscription for each on a topic filter. Null only in
 *     {@link #NONE}
 * @param neighborhood of the edge's interest: that of the descriptor, else the region of the geofence, else {@code *}
 * @param descriptor canonical; empty if there is none
 * @param digest of descriptor, geofence and content filter; empty if it has neither of the last two
 */
public record Constraint(
        @Nullable Name id,
        NeighborhoodId neighborhood,
        String descriptor,
        @Nullable Geofence geofence,
        @Nullable ContentFilter contentFilter,
        String digest) {

    /** The constraint of a plain MQTT subscription. */
    public static final Constraint NONE = new Constraint(null, NeighborhoodId.EVERYWHERE, "", null, null, "");

    private static final int CIRCLE_BYTES = 2_000;
    private static final int POSITION_BYTES = 200;
    private static final int CHARACTER_BYTES = 100;

    /** @param isGeofenceId whether deliveries have it as {@code geofence-id} instead of {@code neighborhood-id} */
    public record Name(String value, boolean isGeofenceId) {}

    /** Nothing but a neighborhood. */
    public static Constraint of(String id, NeighborhoodId neighborhood, String descriptor) {
        return of(new Name(id, false), neighborhood, descriptor, null, null);
    }

    /** @param id null for a name that depends on nothing but what it demands */
    public static Constraint of(
            @Nullable Name id,
            NeighborhoodId neighborhood,
            String descriptor,
            @Nullable Geofence geofence,
            @Nullable ContentFilter filter) {
        String digest = geofence == null && filter == null
                ? ""
                : NeighborhoodId.ofCanonical(descriptor + "\0" + (geofence == null ? "" : GeofenceCodec.write(geofence))
                                + "\0" + (filter == null ? "" : filter.expression()))
                        .value();
        Name name = id == null ? new Name(digest.isEmpty() ? neighborhood.value() : digest, descriptor.isEmpty()) : id;
        return new Constraint(name, neighborhood, descriptor, geofence, filter, digest);
    }

    public Optional<String> name() {
        return id == null ? Optional.empty() : Optional.of(id.value());
    }

    /** Whether it has nothing but a content filter, so that messages without entity and location can match. */
    public boolean isContentOnly() {
        return contentFilter != null && geofence == null && descriptor.isEmpty();
    }

    /** Whether it tests the location of a publication, by a geofence or a moving stage. */
    public boolean isFenced() {
        return geofence != null;
    }

    /** Whether both demand the same, in whatever region. */
    public boolean demandsSame(Constraint other) {
        return digest.equals(other.digest) && (!digest.isEmpty() || neighborhood.equals(other.neighborhood));
    }

    /** Whether its geofence moves or changes. */
    boolean follows() {
        return geofence != null && !(geofence instanceof Area);
    }

    /** The same, routed by another region. */
    Constraint in(NeighborhoodId region) {
        return new Constraint(id, region, descriptor, geofence, contentFilter, digest);
    }

    /** About how much memory geofence and content filter take. */
    long bytes() {
        return bytes(geofence)
                + (contentFilter == null
                        ? 0
                        : (long) CHARACTER_BYTES * contentFilter.expression().length());
    }

    static long bytes(@Nullable Geofence fence) {
        return fence instanceof Polygons polygons
                ? (long) POSITION_BYTES * polygons.geometry().getNumPoints()
                : fence == null ? 0 : CIRCLE_BYTES;
    }
}
