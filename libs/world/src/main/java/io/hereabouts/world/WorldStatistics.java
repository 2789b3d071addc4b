package io.hereabouts.world;

import io.hereabouts.model.entity.PhysicalEntity;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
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

    /**
     * Returns the statistics after a change.
     *
     * @param all the entities after the change; read only if the bounding box may have shrunk
     */
    public WorldStatistics with(
            Collection<PhysicalEntity> added,
            Collection<PhysicalEntity> removed,
            Supplier<Stream<PhysicalEntity>> all) {
        Counter counter = new Counter();
        counter.entities = entities;
        counter.vertices = vertices;
        counter.byCategory.putAll(byCategory);
        counter.byGeometryType.putAll(byGeometryType);
        removed.forEach(entity -> counter.count(entity, -1));
        if (removed.stream().anyMatch(this::isAtBorder)) {
            all.get()
                    .forEach(entity ->
                            counter.box.expandToInclude(entity.geometry().getEnvelopeInternal()));
        } else if (!boundingBox.isEmpty()) {
            counter.box.init(boundingBox.get(0), boundingBox.get(2), boundingBox.get(1), boundingBox.get(3));
        }
        added.forEach(counter::add);
        return counter.statistics();
    }

    private boolean isAtBorder(PhysicalEntity entity) {
        Envelope box = entity.geometry().getEnvelopeInternal();
        return !box.isNull()
                && (box.getMinX() <= boundingBox.get(0)
                        || box.getMinY() <= boundingBox.get(1)
                        || box.getMaxX() >= boundingBox.get(2)
                        || box.getMaxY() >= boundingBox.get(3));
    }

    /** An accumulator that counts entities to build {@link WorldStatistics}. Not thread-safe. */
    public static final class Counter {

        private final Map<String, Long> byCategory = new TreeMap<>();
        private final Map<String, Long> byGeometryType = new TreeMap<>();
        private final Envelope box = new Envelope();
        private long entities;
        private long vertices;

        public void add(PhysicalEntity entity) {
            count(entity, 1);
            box.expandToInclude(entity.geometry().getEnvelopeInternal());
        }

        /** @param step 1 to add the entity, or -1 to remove it */
        private void count(PhysicalEntity entity, long step) {
            entities += step;
            vertices += step * entity.geometry().getNumPoints();
            entity.categories().forEach(category -> byCategory.merge(category.path(), step, Counter::sumUnlessZero));
            byGeometryType.merge(
                    entity.hasGeometry() ? entity.geometry().getGeometryType() : "none (moving)",
                    step,
                    Counter::sumUnlessZero);
        }

        private static @Nullable Long sumUnlessZero(long count, long step) {
            return count + step == 0 ? null : count + step;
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
