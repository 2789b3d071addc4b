package io.hereabouts.bridge.security;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.security.EntityLookup;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** An {@link EntityLookup} that loads only the data that the settings and the security file need. Thread-safe. */
interface EntitySource extends EntityLookup {

    /** Starts loading entities. Their categories are loaded as soon as {@code needsCategories} returns true. */
    void load(BooleanSupplier needsCategories);

    /** Sets the neighborhoods whose members are kept up to date for {@link #contains}. */
    default void follow(Set<NeighborhoodId> neighborhoods) {}

    /** Returns whether the world model contains the entity. */
    default boolean exists(EntityId entity) {
        return false;
    }
}
