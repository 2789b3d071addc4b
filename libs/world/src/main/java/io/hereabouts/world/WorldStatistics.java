package io.hereabouts.world;

import io.hereabouts.model.entity.PhysicalEntity;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.locationtech.jts.geom.Envelope;

/**
 * Summary statistics about the entities of a world model. Immutable.
 *
 * @param vertices the total number of vertices in all geometries
 * @param byCategory the number of entities in each category; an entity with several categories counts in each
 * @param byGeometryType the number of entities with each geometry type
 * @param boundingBox west, south, east and north, in degrees; empty if no entity has a geometry
 */
public record WorldStatistics(
        long entities,
        long vertices,
        Map<String, Long> byCategory,
        Map<String, Long> byGeometryType,
        List<Double> boundingBox) {

    /** An accumulator that counts entities to build {@link WorldStatistics}. Not thread-safe. */
    public static final class Counter {

        private final Map<String, Long> byCategory = new TreeMap<>();
        private final Map<String, Long> byGeometryType = new TreeMap<>();
        private final Envelope box = new Envelope();
        private long entities;
        private long vertices;

        public void add(PhysicalEntity entity) {
            entities++;
            vertices += entity.geometry().getNumPoints();
            entity.categories().forEach(category -> byCategory.merge(category.path(), 1L, Long::sum));
            byGeometryType.merge(
                    entity.hasGeometry() ? entity.geometry().getGeometryType() : "none (moving)", 1L, Long::sum);
            box.expandToInclude(entity.geometry().getEnvelopeInternal());
        }

        /** Returns a snapshot of the statistics so far. */
        public WorldStatistics statistics() {
            List<Double> corners = box.isNull()
                    ? List.of()
                    : Arrays.asList(box.getMinX(), box.getMinY(), box.getMaxX(), box.getMaxY());
            return new WorldStatistics(
                    entities, vertices, new TreeMap<>(byCategory), new TreeMap<>(byGeometryType), corners);
        }
    }
}
