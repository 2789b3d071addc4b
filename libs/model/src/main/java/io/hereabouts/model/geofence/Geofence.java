package io.hereabouts.model.geofence;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Relation;
import io.hereabouts.model.text.Decimals;
import java.util.List;
import java.util.Optional;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.Point;

/**
 * An area in which a publisher or a subscriber must be. It is a fixed {@link Area}, a circle that moves with the client
 * ({@link Around}), or an area that follows an entity ({@link Resolved}). Immutable.
 */
public sealed interface Geofence permits Area, Geofence.Around, Geofence.Resolved {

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
     * A geofence whose area depends on an entity. An edge requests that area from the resolver as if it were a
     * neighborhood without members, and the resolver sends the area again whenever it changes.
     */
    sealed interface Resolved extends Geofence {

        EntityId entity();

        /** Returns the neighborhood id under which an edge requests the area. */
        NeighborhoodId id();

        /** Returns the text that an edge sends in place of a descriptor to request the area. */
        String canonicalText();

        /** Parses a {@link #canonicalText}. Returns empty for any other text, such as a descriptor. */
        static Optional<Resolved> ofCanonical(String text) {
            if (!text.endsWith(")")) {
                return Optional.empty();
            }
            int end = text.length() - 1;
            if (text.startsWith(OfEntity.PREFIX)) {
                return Optional.of(new OfEntity(EntityId.of(text.substring(OfEntity.PREFIX.length(), end))));
            }
            int comma = text.lastIndexOf(", ");
            return text.startsWith(AroundEntity.PREFIX) && comma >= 0
                    ? Optional.of(new AroundEntity(
                            EntityId.of(text.substring(AroundEntity.PREFIX.length(), comma)),
                            Decimals.parse(text.substring(comma + 2, end))))
                    : Optional.empty();
        }
    }

    /** The geofence {@code ENTITY (id)}: the current geometry of a physical entity in the world model. */
    record OfEntity(EntityId entity, NeighborhoodId id) implements Resolved {

        private static final String PREFIX = "ENTITY (";

        public OfEntity(EntityId entity) {
            this(entity, NeighborhoodId.ofCanonical(text(entity)));
        }

        /** Returns the Reason String for rejecting a subscription because the entity is unknown or is not an area. */
        public String refusal() {
            return "geofence: entity '" + entity + "' is unknown or not an area";
        }

        @Override
        public String canonicalText() {
            return text(entity);
        }

        private static String text(EntityId entity) {
            return PREFIX + entity.value() + ")";
        }
    }

    /**
     * The geofence {@code AROUND (id, metres)}: everything within a distance of an entity. The entity is at its line or
     * area in the world model, or else at its recent position, or else at its point in the world model. If it has none
     * of these, the geofence contains nothing.
     *
     * @param metres the distance; finite and not negative
     */
    record AroundEntity(EntityId entity, double metres, NeighborhoodId id) implements Resolved {

        private static final String PREFIX = "AROUND (";

        public AroundEntity(EntityId entity, double metres) {
            this(entity, metres, NeighborhoodId.ofCanonical(text(entity, metres)));
        }

        /** Returns whether a recent position takes the place of this geometry of the world model. */
        public static boolean yieldsToPosition(Geometry geometry) {
            return geometry.isEmpty() || geometry instanceof Point;
        }

        /** Returns the area while the entity is at this geometry, which must be valid and not empty. */
        public Area at(Geometry place) {
            return place instanceof Point point
                    ? new Circle(new Location(point.getX(), point.getY()), metres)
                    : new StageArea(condition(), Quantifier.ANY, List.of(place));
        }

        /** Returns the condition that a geometry in this geofence satisfies with the entity as its reference. */
        public Condition condition() {
            return new Condition.Related(Relation.DWITHIN, metres, null);
        }

        /** Returns the warning for a subscriber while the entity has neither a geometry nor a recent position. */
        public String warning() {
            return "entity '" + entity
                    + "' has no recent position, so the geofence contains nothing until it reports one";
        }

        @Override
        public String canonicalText() {
            return text(entity, metres);
        }

        private static String text(EntityId entity, double metres) {
            Circle.checkRadius(metres);
            return PREFIX + entity.value() + ", " + Decimals.format(metres) + ")";
        }
    }
}
