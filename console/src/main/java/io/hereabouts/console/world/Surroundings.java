package io.hereabouts.console.world;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geometry.NearBoxes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.algorithm.locate.SimplePointInAreaLocator;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.util.AffineTransformation;

/**
 * Finds the entities at or near a position, for a click on the map. Unlike a map tile, the result also includes tiny
 * entities and those in dense areas.
 *
 * <p>Distances are measured in a local plane, which is accurate enough for ordering nearby entities. The work is linear
 * in the number of their vertices. Immutable.
 */
final class Surroundings {

    private static final double METRES_PER_DEGREE = 111_195;
    private static final Geometry ORIGIN = new GeometryFactory().createPoint(new Coordinate(0, 0));

    /**
     * An entity at or near the position.
     *
     * @param category the first of its categories that is not hidden
     * @param dimension 0 for points, 1 for lines, 2 for areas
     * @param contains true if the entity is an area that has the position inside or on its boundary
     */
    record Hit(String id, @Nullable String name, String category, int dimension, boolean contains) {}

    /**
     * A hit with its sort key.
     *
     * @param measure the size of the area if it contains the position, or else the distance in meters
     */
    private record Measured(Hit hit, double measure) {}

    private final Coordinate position;
    private final double radius;
    private final AffineTransformation toMetres;

    /**
     * Creates a search around a position.
     *
     * @param position longitude and latitude in degrees
     * @param radius in meters
     */
    Surroundings(Coordinate position, double radius) {
        this.position = position;
        this.radius = radius;
        this.toMetres = AffineTransformation.translationInstance(-position.x, -position.y)
                .scale(METRES_PER_DEGREE * Math.cos(Math.toRadians(position.y)), METRES_PER_DEGREE);
    }

    /**
     * Returns the areas that contain the position, the smallest first. They are followed by the points, the lines and
     * the other areas within the radius, each group sorted by distance.
     *
     * @param hidden the categories to hide, including their subcategories. An entity is omitted only if all of its
     *     categories are hidden.
     */
    List<Hit> in(WorldIndex world, Set<Category> hidden) {
        Envelope reach = NearBoxes.around(new Envelope(position), radius).stream()
                .filter(box -> box.contains(position))
                .findFirst()
                .orElseGet(() -> new Envelope(position));
        List<Measured> found = new ArrayList<>();
        world.near(
                reach,
                entity -> entity.categories().stream()
                        .filter(own -> hidden.stream().noneMatch(each -> each.selects(own)))
                        .findFirst()
                        .flatMap(category -> measure(entity, category))
                        .ifPresent(found::add));
        return found.stream()
                .sorted(Comparator.comparingInt((Measured each) ->
                                each.hit().contains() ? -1 : each.hit().dimension())
                        .thenComparingDouble(Measured::measure)
                        .thenComparing(each -> each.hit().id()))
                .map(Measured::hit)
                .toList();
    }

    private Optional<Measured> measure(PhysicalEntity entity, Category category) {
        Geometry geometry = entity.geometry();
        boolean contains = SimplePointInAreaLocator.isContained(position, geometry);
        double measure =
                contains ? geometry.getArea() : toMetres.transform(geometry).distance(ORIGIN);
        if (!contains && measure > radius) {
            return Optional.empty();
        }
        Hit hit = new Hit(
                entity.id().value(), WorldIndex.name(entity), category.path(), geometry.getDimension(), contains);
        return Optional.of(new Measured(hit, measure));
    }
}
