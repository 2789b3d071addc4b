package io.hereabouts.resolver.world;

import io.hereabouts.model.entity.EntityId;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.locationtech.jts.geom.Geometry;

/**
 * The geometries of the entities that are references in one resolution. They are bounded, since a world in a database
 * may be far larger than the heap. For one thread.
 */
final class ReferenceGeometries {

    /** About 250 MB, before they are indexed. */
    private static final int MAX_VERTICES = 5_000_000;

    /** An entity takes as much heap as this many vertices, besides its own. */
    private static final int ENTITY_AS_VERTICES = 10;

    private final Map<EntityId, Geometry> geometries = new HashMap<>();
    private long vertices;

    /** @param stage index of the one that names the entity, or has found it */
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

    /** Of an entity that was added. */
    Geometry of(EntityId id) {
        return Objects.requireNonNull(geometries.get(id));
    }
}
