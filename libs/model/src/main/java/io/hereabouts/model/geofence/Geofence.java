package io.hereabouts.model.geofence;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.Optional;

/**
 * An area in which a publisher or a subscriber must be. It is a fixed {@link Area}, a circle that moves with the client
 * ({@link Around}), or the geometry of a physical entity ({@link OfEntity}). Immutable.
 */
public sealed interface Geofence permits Area, Geofence.Around, Geofence.OfEntity {

    /**
     * A circle around the client's current location.
     *
     * @param metres the radius; finite and not negative
     */
    record Around(double metres) implements Geofence {
        public Around {
            Circle.checkRadius(metres);
        }

        /** Returns the circle for a client that is at the given location. */
        public Area at(Location location) {
            return new Circle(location, metres);
        }
    }

    /**
     * A geofence whose area is the current geometry of a physical entity in the world model. An edge requests that
     * geometry from the resolver as if it were a neighborhood without members.
     *
     * @param id the neighborhood id under which the edge requests the geometry
     */
    record OfEntity(EntityId entity, NeighborhoodId id) implements Geofence {

        private static final String PREFIX = "ENTITY (";

        public OfEntity(EntityId entity) {
            this(entity, NeighborhoodId.ofCanonical(text(entity)));
        }

        /** Returns the Reason String for rejecting a subscription because the entity is unknown or is not an area. */
        public String refusal() {
            return "geofence: entity '" + entity + "' is unknown or not an area";
        }

        /** Parses a {@link #canonicalText}. Returns empty for any other text, such as a descriptor. */
        public static Optional<OfEntity> ofCanonical(String text) {
            return text.startsWith(PREFIX) && text.endsWith(")")
                    ? Optional.of(new OfEntity(EntityId.of(text.substring(PREFIX.length(), text.length() - 1))))
                    : Optional.empty();
        }

        /**
         * Returns the text that an edge sends in place of a descriptor to request the geometry: {@code ENTITY (id)}.
         */
        public String canonicalText() {
            return text(entity);
        }

        private static String text(EntityId entity) {
            return PREFIX + entity.value() + ")";
        }
    }
}
