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
 * Finds what is at a position, for a click on the map. Unlike a tile, it leaves out nothing that is small or crowded.
 * Distances are measured in a plane around the position, which is exact enough to order what is under a finger. The
 * work is linear in the vertices of the entities nearby. Immutable.
 */
final class Surroundings {

    private static final double METRES_PER_DEGREE = 111_195;
    private static final Geometry ORIGIN = new GeometryFactory().createPoint(new Coordinate(0, 0));

    /**
     * An entity at the position.
     *
     * @param category the first of its categories that is not hidden
     * @param dimension 0 for points, 1 for lines, 2 for areas
     * @param contains true if it is an area that has the position inside or on its boundary
     */
    record Hit(String id, @Nullable String name, String category, int dimension, boolean contains) {}

    /** @param measure the size of an area that contains the position, and otherwise the distance */
    private record Measured(Hit hit, double measure) {}

    private final Coordinate position;
    private final double radius;
    private final AffineTransformation toMetres;

    /**
     * @param position longitude and latitude in degrees
     * @param radius in metres
     */
    Surroundings(Coordinate position, double radius) {
        this.position = position;
        this.radius = radius;
        this.toMetres = AffineTransformation.translationInstance(-position.x, -position.y)
                .scale(METRES_PER_DEGREE * Math.cos(Math.toRadians(position.y)), METRES_PER_DEGREE);
    }

    /**
     * The areas that contain the position, the smallest first. They are followed by the points, the lines and the other
     * areas within the radius, each with the nearest first.
     *
     * @param hidden with their subcategories; an entity is left out if all its categories are
     */
    List<Hit> in(WorldIndex world, Set<Category> hidden) {
        Envelope reach = NearBoxes.around(new Envelope(position), radius).stream()
                .filter(box -> box.contains(position))
                .findFirst()
                .orElseGet(() -> new Envelope(position));
        List<Measured> found = new ArrayList<>();
        world.near(reach, entity -> entity.categories().stream()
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
