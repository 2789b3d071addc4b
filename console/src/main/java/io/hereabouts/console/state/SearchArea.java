package io.hereabouts.console.state;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.geofence.StageArea;
import io.hereabouts.model.geometry.PreparedStage;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Relation;
import io.hereabouts.model.neighborhood.Stage;
import java.util.List;
import java.util.Optional;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.Point;

/**
 * The spatial condition of a query of the state or the history: a geofence or a moving stage. An entity that is a line or an
 * area matches a geofence if it intersects the geofence. Not thread-safe.
 */
public final class SearchArea {

    private final Area area;

    /**
     * The same condition as {@link #area}, for entities that are lines or areas. An {@link Area} can test only points.
     */
    private final PreparedStage stage;

    private final List<Envelope> boxes;
    private final boolean isMovingStage;

    private SearchArea(Area area, PreparedStage stage, boolean isMovingStage) {
        this.isMovingStage = isMovingStage;
        this.area = area;
        this.stage = stage;
        this.boxes = area.boxes();
    }

    /**
     * Returns the condition that an entity intersects a geofence.
     *
     * @param geofence a {@link Circle} or {@link Polygons}
     */
    static SearchArea of(Area geofence) {
        if (geofence instanceof Circle circle) {
            Geometry center = new GeometryFactory()
                    .createPoint(new CoordinateXY(
                            circle.center().lon(), circle.center().lat()));
            Condition near = new Condition.Related(Relation.DWITHIN, circle.metres(), null);
            return new SearchArea(
                    circle, new PreparedStage(near, Quantifier.ANY, List.of(center)), /* isMovingStage= */ false);
        }
        Geometry polygons = ((Polygons) geofence).geometry();
        return new SearchArea(
                geofence,
                new PreparedStage(Condition.INTERSECTS, Quantifier.ANY, List.of(polygons)),
                /* isMovingStage= */ false);
    }

    /**
     * Returns the condition that an entity is near the entity of a geofence.
     *
     * @param place the geometry or position of the geofence's entity; if it is empty, nothing matches
     */
    static SearchArea of(Geofence.AroundEntity geofence, Optional<Geometry> place) {
        List<Geometry> references = place.stream().toList();
        return new SearchArea(
                place.map(geofence::at)
                        .orElseGet(() -> new StageArea(geofence.condition(), Quantifier.ANY, references)),
                new PreparedStage(geofence.condition(), Quantifier.ANY, references),
                /* isMovingStage= */ false);
    }

    /**
     * Returns the condition that an entity satisfies a moving stage.
     *
     * @param references the geometries that the stage compares each entity with
     */
    static SearchArea of(Stage moving, List<Geometry> references) {
        return new SearchArea(
                new StageArea(moving.where(), moving.match(), references),
                new PreparedStage(moving.where(), moving.match(), references),
                /* isMovingStage= */ true);
    }

    /**
     * Returns whether an entity inside this box, in degrees, could match. False is certain, but true may be a false
     * positive.
     */
    boolean mayMatchInside(Envelope box) {
        return boxes.stream().anyMatch(box::intersects);
    }

    /**
     * Returns whether the entity's fix or geometry matches. An entity with neither never matches.
     *
     * @throws TooComplexException if the budget is exceeded
     */
    boolean contains(StateRow entity, WorkBudget budget) {
        if (!entity.hasPlace() || !mayMatchInside(entity.box())) {
            return false;
        }
        Location point = entity.point();
        return point == null ? stage.holds(entity.geometry(), budget) : area.covers(point, budget);
    }

    /** Returns whether a geometry of the world model matches, which must not be empty. */
    boolean contains(Geometry geometry, WorkBudget budget) {
        return mayMatchInside(geometry.getEnvelopeInternal())
                && (geometry instanceof Point point
                        ? area.covers(new Location(point.getX(), point.getY()), budget)
                        : stage.holds(geometry, budget));
    }

    Area area() {
        return area;
    }

    boolean isMovingStage() {
        return isMovingStage;
    }
}
