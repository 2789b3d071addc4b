package io.hereabouts.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import java.util.Optional;

/**
 * The recent positions at which a resolution places its <em>moving references</em>: the entities that a descriptor
 * names, and that have no geometry in the world model. Positions are not part of the world model, and create no world
 * version. Implementations must be thread-safe.
 */
@FunctionalInterface
public interface PositionSource {

    /** The source for the descriptors of rules, which select from the world model alone. */
    PositionSource NONE = new None("; a rule follows positions only as a collection with geofences: {moving: PATTERN}");

    /**
     * Returns the recent position of an entity; empty if it has none.
     *
     * @throws UnresolvableException with the reason {@code UNAVAILABLE} if the positions are not known yet
     */
    Optional<Location> of(EntityId entity) throws UnresolvableException;

    /**
     * A source that allows no moving references. A resolution treats them like {@linkplain UnknownReferences unknown
     * references}.
     *
     * @param advice the words that follow "entity 'bus/7' has no geometry" in a refusal
     */
    record None(String advice) implements PositionSource {
        @Override
        public Optional<Location> of(EntityId entity) {
            return Optional.empty();
        }
    }
}
