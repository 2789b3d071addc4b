package io.hereabouts.security;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.List;

/** Looks up entities for authorization. An entity that has not been read yet counts as unknown. Thread-safe. */
public interface EntityLookup {

    /** Returns the categories of an entity; an empty list if the entity is unknown. */
    List<Category> categories(EntityId entity);

    /** Returns whether the entity is a member of the neighborhood, according to the records read so far. */
    boolean contains(NeighborhoodId neighborhood, EntityId entity);
}
