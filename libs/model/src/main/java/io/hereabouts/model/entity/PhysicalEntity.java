package io.hereabouts.model.entity;

import java.util.SortedSet;
import java.util.TreeSet;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

/**
 * A thing in the world model, such as a road segment, a building or a zone.
 *
 * @param id unique in the world model
 * @param geometry in WGS 84 lon/lat, valid and not empty; or {@link #NO_GEOMETRY}. Imports check this, but the
 *     constructor does not. The caller must not modify the geometry afterward.
 * @param categories at least one category
 * @param properties further attributes of the entity, such as its name
 */
public record PhysicalEntity(
        EntityId id, Geometry geometry, SortedSet<Category> categories, EntityProperties properties) {

    /**
     * The geometry of an entity without a fixed position: GEOMETRYCOLLECTION EMPTY. A moving entity, such as a bus,
     * reports its location only in its publications.
     */
    public static final Geometry NO_GEOMETRY = new GeometryFactory().createGeometryCollection();

    public PhysicalEntity {
        if (categories.isEmpty()) {
            throw new IllegalArgumentException("entity " + id + " has no category");
        }
        categories = java.util.Collections.unmodifiableSortedSet(new TreeSet<>(categories));
    }

    public PhysicalEntity(EntityId id, Geometry geometry, SortedSet<Category> categories) {
        this(id, geometry, categories, EntityProperties.NONE);
    }

    /** Returns a copy of this entity in which the given properties replace all current properties. */
    public PhysicalEntity with(EntityProperties others) {
        return new PhysicalEntity(id, geometry, categories, others);
    }

    /** Returns whether the entity has a fixed geometry, as opposed to {@link #NO_GEOMETRY}. */
    public boolean hasGeometry() {
        return !geometry.isEmpty();
    }

    /** Returns whether the entity is in the given category or in one of its subcategories. */
    public boolean isA(Category category) {
        return categories.stream().anyMatch(category::selects);
    }
}
