package io.hereabouts.console.state;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.geofence.StageArea;
import io.hereabouts.model.geometry.PreparedStage;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Relation;
import io.hereabouts.model.neighborhood.Stage;
import java.util.List;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

/**
 * A geofence or a moving stage as a condition of a query. A line or an area is in a geofence if any part of it is.
 * For one thread.
 */
final class SearchArea {

    private final Area area;

    /** The same condition for lines and areas, which an {@link Area} cannot test. */
    private final PreparedStage stage;

    private final List<Envelope> boxes;

    private SearchArea(Area area, PreparedStage stage) {
        this.area = area;
        this.stage = stage;
        this.boxes = area.boxes();
    }

    /** @param geofence a {@link Circle} or {@link Polygons} */
    static SearchArea of(Area geofence) {
        if (geofence instanceof Circle circle) {
            Geometry center = new GeometryFactory()
                    .createPoint(new CoordinateXY(
                            circle.center().lon(), circle.center().lat()));
            Condition near = new Condition.Related(Relation.DWITHIN, circle.metres(), null);
            return new SearchArea(circle, new PreparedStage(near, Quantifier.ANY, List.of(center)));
        }
        Geometry polygons = ((Polygons) geofence).geometry();
        return new SearchArea(geofence, new PreparedStage(Condition.INTERSECTS, Quantifier.ANY, List.of(polygons)));
    }

    /** @param references the geometries to which the moving stage relates the entities */
    static SearchArea of(Stage moving, List<Geometry> references) {
        return new SearchArea(
                new StageArea(moving.where(), moving.match(), references),
                new PreparedStage(moving.where(), moving.match(), references));
    }

    /** False only if no entity inside this box, in degrees, can be in the area. */
    boolean mayMeet(Envelope box) {
        return boxes.stream().anyMatch(box::intersects);
    }

    /** @throws TooComplexException if the budget is exceeded */
    boolean contains(StateRow entity, WorkBudget budget) {
        if (!entity.hasPlace() || !mayMeet(entity.box())) {
            return false;
        }
        Location point = entity.point();
        return point == null ? stage.holds(entity.geometry(), budget) : area.covers(point, budget);
    }
}
