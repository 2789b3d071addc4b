package io.hereabouts.model.entity;

import java.util.SortedSet;
import java.util.TreeSet;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

/**
 * A physical entity of the world model: a road segment, a building, a zone. The geometry is lon/lat WGS 84 and must not
 * be changed after it was handed over.
 *
 * @param id unique in the world
 * @param geometry valid and not empty, which imports check; or {@link #NO_GEOMETRY}
 * @param categories at least one, sorted
 * @param properties what else is known of the entity, such as its name
 */
public record PhysicalEntity(
        EntityId id, Geometry geometry, SortedSet<Category> categories, EntityProperties properties) {

    /** That of a moving entity, of which only its publications say where it is: GEOMETRYCOLLECTION EMPTY. */
    public static final Geometry NO_GEOMETRY = new GeometryFactory().createGeometryCollection();

    public PhysicalEntity {
        if (categories.isEmpty()) {
            throw new IllegalArgumentException("entity " + id + " has no category");
        }
        categories = java.util.Collections.unmodifiableSortedSet(new TreeSet<>(categories));
    }

    /** An entity without properties. */
    public PhysicalEntity(EntityId id, Geometry geometry, SortedSet<Category> categories) {
        this(id, geometry, categories, EntityProperties.NONE);
    }

    /** The same entity with these properties instead. */
    public PhysicalEntity with(EntityProperties others) {
        return new PhysicalEntity(id, geometry, categories, others);
    }

    /** False if it has {@link #NO_GEOMETRY}. */
    public boolean hasGeometry() {
        return !geometry.isEmpty();
    }

    /** True if one of the entity's categories is selected by {@code category}. */
    public boolean isA(Category category) {
        return categories.stream().anyMatch(category::selects);
    }
}
