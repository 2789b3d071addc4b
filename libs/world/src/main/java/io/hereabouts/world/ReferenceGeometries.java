package io.hereabouts.world;

import io.hereabouts.model.entity.EntityId;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.locationtech.jts.geom.Geometry;

/**
 * The geometries of the entities that serve as references in one resolution. Their total size is limited, because a
 * world model in a database may be far larger than the heap. Not thread-safe.
 */
final class ReferenceGeometries {

    /**
     * The maximum number of vertices in all references. That many vertices take about 250 MB, without spatial indexes.
     */
    private static final int MAX_VERTICES = 5_000_000;

    /** The fixed heap overhead of one entity, expressed as a number of vertices. */
    private static final int ENTITY_AS_VERTICES = 10;

    private final Map<EntityId, Geometry> geometries = new HashMap<>();
    private long vertices;

    /**
     * Stores the geometry of an entity, unless it is already stored.
     *
     * @param stage the index of the stage that names or has selected the entity, for the error message
     * @throws UnresolvableException if the stored geometries exceed the size limit
     */
    void add(int stage, EntityId id, Geometry geometry) throws UnresolvableException {
        if (geometries.putIfAbsent(id, geometry) == null) {
            vertices += ENTITY_AS_VERTICES + geometry.getNumPoints();
            if (vertices > MAX_VERTICES) {
                throw UnresolvableException.tooManyReferences(stage, geometries.size());
            }
        }
    }

    boolean has(EntityId id) {
        return geometries.containsKey(id);
    }

    /** Returns the geometry of an entity, which must have been added. */
    Geometry of(EntityId id) {
        return Objects.requireNonNull(geometries.get(id));
    }
}
