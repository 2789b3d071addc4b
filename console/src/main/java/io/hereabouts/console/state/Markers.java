package io.hereabouts.console.state;

import io.hereabouts.console.map.BoundingBox;
import io.hereabouts.model.geometry.MarkerPoint;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Point;

/**
 * Chooses the markers for one view of the map. Each entity has its own marker while there are at most {@link #MAX}.
 * Beyond that, the entities in one cell of a grid share a marker, so the size of an answer does not depend on the
 * number of entities. Lines and areas keep their own markers while they fit, so that the map can color them. Stateless.
 */
final class Markers {

    static final int MAX = 2_000;

    /**
     * The maximum number of grid cells in a view. On a desktop screen, each cell is then large enough to display its
     * count.
     */
    static final int MAX_CELLS = 600;

    /** The highest latitude that a Web Mercator map shows. */
    private static final double MAX_LATITUDE = 85.06;

    /**
     * The size of the smallest grid cell, about 2 cm. Entities at the same point share a marker at every zoom level.
     */
    private static final double MIN_CELL_DEGREES = 0x1p-22;

    /**
     * A marker on the map, for one entity or for all entities in a grid cell.
     *
     * @param entity the entity that the marker displays: the first entity in the cell with the highest urgency
     * @param count the number of entities that share the marker
     * @param mean the mean of the centers of those entities; null if {@code count} is 1
     */
    record Marker(StateRow entity, int count, @Nullable Coordinate mean) {

        static Marker of(StateRow entity) {
            return new Marker(entity, 1, null);
        }

        /** Returns the position of the marker, or null if the entity has neither a fix nor a geometry. */
        @Nullable
        Point point() {
            if (!entity.hasPlace()) {
                return null;
            }
            return mean == null
                    ? MarkerPoint.of(entity.geometry())
                    : entity.geometry().getFactory().createPoint(mean);
        }

        private Marker with(StateRow other) {
            Coordinate before = mean == null ? entity.centre() : mean;
            Coordinate added = other.centre();
            return new Marker(
                    urgency(other) > urgency(entity) ? other : entity,
                    count + 1,
                    new CoordinateXY(
                            before.x + (added.x - before.x) / (count + 1),
                            before.y + (added.y - before.y) / (count + 1)));
        }

        private static int urgency(StateRow entity) {
            return (entity.isAlarmed() ? 2 : 0) + (entity.isSilent() ? 1 : 0);
        }
    }

    private record Cell(long column, long row) {}

    private Markers() {}

    /**
     * Returns the markers for a view of the map.
     *
     * @param entities the entities whose bounding boxes intersect the viewport, in an order that is the same for each
     *     request
     */
    static List<Marker> of(List<StateRow> entities, BoundingBox viewport) {
        if (entities.size() <= MAX) {
            return entities.stream().map(Marker::of).toList();
        }
        double size = cellDegrees(viewport);
        Map<Cell, Marker> cells = new LinkedHashMap<>();
        List<Marker> markers = new ArrayList<>();
        boolean shapesFit = entities.stream().filter(Markers::isShape).count() <= MAX - MAX_CELLS;
        for (StateRow entity : entities) {
            Coordinate at = entity.centre();
            if (shapesFit && isShape(entity)) {
                markers.add(Marker.of(entity));
            } else if (viewport.contains(at)) {
                cells.compute(
                        new Cell((long) Math.floor(at.x / size), (long) Math.floor(mercator(at.y) / size)),
                        (cell, marker) -> marker == null ? Marker.of(entity) : marker.with(entity));
            }
        }
        markers.addAll(cells.values());
        return markers;
    }

    private static boolean isShape(StateRow entity) {
        return !entity.hasFix() && entity.geometry().getDimension() > 0;
    }

    /**
     * Returns the smallest cell size, in degrees, that covers the viewport with at most {@link #MAX_CELLS} cells. The
     * size is a power of two, so that the cells stay the same while the user pans the map.
     */
    private static double cellDegrees(BoundingBox viewport) {
        double height = mercator(viewport.north()) - mercator(viewport.south());
        double size = MIN_CELL_DEGREES;
        while ((viewport.width() / size + 3) * (height / size + 2) > MAX_CELLS) {
            size *= 2;
        }
        return size;
    }

    /** Projects a latitude with Web Mercator, as the map does, so that grid cells are square on the screen. */
    private static double mercator(double latitude) {
        double radians = Math.toRadians(Math.max(-MAX_LATITUDE, Math.min(MAX_LATITUDE, latitude)));
        return Math.toDegrees(Math.log(Math.tan(Math.PI / 4 + radians / 2)));
    }
}
