package io.hereabouts.perf.papers;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.testkit.city.SeededCity;
import java.util.ArrayList;
import java.util.List;
import org.locationtech.jts.geom.util.AffineTransformation;

/** Builds a world model of any size by placing {@link SeededCity generated cities} side by side. */
final class CityCopies {

    /**
     * The distances between neighboring cities in degrees, which exceed the extent of a city. They are powers of two,
     * so that shifting a city rounds no coordinate, and geometries that touched exactly still do.
     */
    private static final double EAST = 1.0 / 8;

    private static final double NORTH = 1.0 / 16;

    private CityCopies() {}

    /**
     * Returns a world of exactly {@code total} entities, in which the last city may be incomplete. The cities have
     * consecutive seeds, and each id gets its city's prefix, such as {@code city0/}.
     */
    static List<PhysicalEntity> entities(long seed, int total) {
        int columns = (int) Math.ceil(Math.sqrt((double) total / city(seed).size()));
        List<PhysicalEntity> entities = new ArrayList<>(total);
        for (int i = 0; entities.size() < total; i++) {
            int column = i % columns;
            int row = i / columns;
            AffineTransformation shift = AffineTransformation.translationInstance(column * EAST, row * NORTH);
            List<PhysicalEntity> city = city(seed + i);
            for (PhysicalEntity entity : city.subList(0, Math.min(city.size(), total - entities.size()))) {
                entities.add(new PhysicalEntity(
                        EntityId.of("city" + i + "/" + entity.id()),
                        shift.transform(entity.geometry()),
                        entity.categories()));
            }
        }
        return entities;
    }

    private static List<PhysicalEntity> city(long seed) {
        return SeededCity.generate(seed, SeededCity.DEFAULT_SIZE).entities();
    }
}
