package io.hereabouts.model.geofence;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.Optional;

/** Where a publisher or a subscriber has to be: a fixed {@link Area}, or one that follows something. Immutable. */
public sealed interface Geofence permits Area, Geofence.Around, Geofence.OfEntity {

    /**
     * A circle around the client.
     *
     * @param metres finite and not negative
     */
    record Around(double metres) implements Geofence {
        public Around {
            Circle.checkRadius(metres);
        }

        /** The circle while the client is there. */
        public Area at(Location location) {
            return new Circle(location, metres);
        }
    }

    /**
     * The geometry that a physical entity has in the world model.
     *
     * @param id of the neighborhood without members by which an edge asks for it
     */
    record OfEntity(EntityId entity, NeighborhoodId id) implements Geofence {

        private static final String PREFIX = "ENTITY (";

        public OfEntity(EntityId entity) {
            this(entity, NeighborhoodId.ofCanonical(text(entity)));
        }

        /** The reason for which a subscription is refused if the world model has no area for this geofence. */
        public String refusal() {
            return "geofence: entity '" + entity + "' is unknown or not an area";
        }

        /** The one that has this {@link #canonicalText}; empty for another text, such as a descriptor. */
        public static Optional<OfEntity> ofCanonical(String text) {
            return text.startsWith(PREFIX) && text.endsWith(")")
                    ? Optional.of(new OfEntity(EntityId.of(text.substring(PREFIX.length(), text.length() - 1))))
                    : Optional.empty();
        }

        /** What stands in the place of a descriptor when an edge asks the resolver for the geometry. */
        public String canonicalText() {
            return text(entity);
        }

        private static String text(EntityId entity) {
            return PREFIX + entity.value() + ")";
        }
    }
}
