package io.hereabouts.bridge.security;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** What an edge knows of entities. It answers "no" or "none" for what it has not read yet. Thread-safe. */
interface EntityLookup {

    /** Whether the world has the entity. */
    default boolean exists(EntityId entity) {
        return false;
    }

    /** Begins to read what is needed: the categories of entities as soon as they are. */
    default void load(BooleanSupplier needsCategories) {}

    /** Follows the members of these neighborhoods from now on. */
    default void follow(Set<NeighborhoodId> neighborhoods) {}

    /** The categories of an entity; none if the world does not have it. */
    List<Category> categories(EntityId entity);

    /** Whether the entity is in the neighborhood, as far as the edge has read. */
    boolean contains(NeighborhoodId neighborhood, EntityId entity);
}
