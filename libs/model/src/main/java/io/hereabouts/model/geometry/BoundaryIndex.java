package io.hereabouts.model.geometry;

import io.hereabouts.model.cost.WorkBudget;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.locationtech.jts.algorithm.Orientation;
import org.locationtech.jts.algorithm.RayCrossingCounter;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.Location;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.geom.Polygon;
import org.locationtech.jts.index.hprtree.HPRtree;
import org.locationtech.jts.math.MathUtil;

/**
 * An index of a polygon's boundary, which decides quickly whether a geometry lies wholly inside or wholly outside the
 * polygon. For a large polygon, that decides nearly every candidate. Not thread-safe.
 *
 * <p>JTS's prepared geometries sort all segments of a polygon, which takes longer than deciding a few hundred
 * candidates. This class indexes only runs of consecutive segments, because those are near each other anyway.
 *
 * <p>After many lookups, the index also lays a grid of at most 30 kB over the polygon. A geometry in a cell that the
 * boundary does not touch is on the same side as that cell.
 */
final class BoundaryIndex {

    private static final int SIDES_OF_A_RUN = 16;
    private static final int CELLS_ACROSS = 16;
    /** The number of lookups before the grid is used. Cells pay off only if each serves several candidates. */
    private static final int LOCATED_WITHOUT_GRID = CELLS_ACROSS * CELLS_ACROSS;

    /** The consecutive segments of a ring from vertex {@code first} to vertex {@code last}. */
    @SuppressWarnings("ArrayRecordComponent") // runs are never compared
    private record Run(Coordinate[] ring, int first, int last) {}

    /**
     * A cell of the grid.
     *
     * @param location {@link Location#INTERIOR} or {@link Location#EXTERIOR} if the whole box is inside or outside the
     *     polygon; {@link Location#BOUNDARY} if the boundary meets the box
     */
    private record Cell(Envelope box, int location) {}

    private final HPRtree runs = new HPRtree();
    private final Envelope extent;
    /** The grid cells that have been computed so far, by their number. Cells are numbered row by row. */
    private final Map<Integer, Cell> cells = new HashMap<>();

    private long located;

    /** Indexes the boundary of a valid polygon or multipolygon. */
    BoundaryIndex(Geometry area) {
        extent = area.getEnvelopeInternal();
        for (int i = 0; i < area.getNumGeometries(); i++) {
            Polygon polygon = (Polygon) area.getGeometryN(i);
            add(polygon.getExteriorRing().getCoordinates());
            for (int hole = 0; hole < polygon.getNumInteriorRing(); hole++) {
                add(polygon.getInteriorRingN(hole).getCoordinates());
            }
        }
    }

    private void add(Coordinate[] ring) {
        for (int first = 0; first < ring.length - 1; first += SIDES_OF_A_RUN) {
            int last = Math.min(first + SIDES_OF_A_RUN, ring.length - 1);
            Envelope box = new Envelope();
            for (int i = first; i <= last; i++) {
                box.expandToInclude(ring[i]);
            }
            runs.insert(box, new Run(ring, first, last));
        }
    }

    /**
     * Returns {@link Location#INTERIOR} or {@link Location#EXTERIOR} if the whole geometry is inside or outside the
     * polygon. Returns {@link Location#BOUNDARY} if the boundary meets the geometry's bounding box; the caller then
     * needs an exact test.
     */
    int locate(Geometry geometry, WorkBudget budget) {
        Envelope box = geometry.getEnvelopeInternal();
        if (++located > LOCATED_WITHOUT_GRID) {
            Cell cell = cellNearest(box.getMinX(), box.getMinY(), budget);
            if (cell.location != Location.BOUNDARY && cell.box.covers(box)) {
                return cell.location;
            }
        }
        return geometry instanceof Point ? locate(geometry.getCoordinate(), budget) : locate(box, budget);
    }

    private Cell cellNearest(double x, double y, WorkBudget budget) {
        double width = extent.getWidth() / CELLS_ACROSS;
        double height = extent.getHeight() / CELLS_ACROSS;
        int column = MathUtil.clamp((int) ((x - extent.getMinX()) / width), 0, CELLS_ACROSS - 1);
        int row = MathUtil.clamp((int) ((y - extent.getMinY()) / height), 0, CELLS_ACROSS - 1);
        return cells.computeIfAbsent(row * CELLS_ACROSS + column, number -> {
            double west = extent.getMinX() + column * width;
            double south = extent.getMinY() + row * height;
            Envelope box = new Envelope(west, west + width, south, south + height);
            return new Cell(box, locate(box, budget));
        });
    }

    private int locate(Envelope box, WorkBudget budget) {
        return meets(box, budget) ? Location.BOUNDARY : locate(new Coordinate(box.getMinX(), box.getMinY()), budget);
    }

    /** Returns the exact {@link Location} of a point relative to the polygon, by counting ray crossings. */
    private int locate(Coordinate point, WorkBudget budget) {
        RayCrossingCounter ray = new RayCrossingCounter(point);
        for (Run run : near(new Envelope(point.x, Double.MAX_VALUE, point.y, point.y), budget)) {
            for (int i = run.first; i < run.last; i++) {
                ray.countSegment(run.ring[i], run.ring[i + 1]);
            }
        }
        return ray.getLocation();
    }

    private boolean meets(Envelope box, WorkBudget budget) {
        for (Run run : near(box, budget)) {
            for (int i = run.first; i < run.last; i++) {
                if (box.intersects(run.ring[i], run.ring[i + 1]) && !isBeside(box, run.ring[i], run.ring[i + 1])) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns whether all corners of the box are strictly on one side of the infinite line through two points. */
    static boolean isBeside(Envelope box, Coordinate a, Coordinate b) {
        int sides = Orientation.index(a, b, new Coordinate(box.getMinX(), box.getMinY()))
                + Orientation.index(a, b, new Coordinate(box.getMinX(), box.getMaxY()))
                + Orientation.index(a, b, new Coordinate(box.getMaxX(), box.getMinY()))
                + Orientation.index(a, b, new Coordinate(box.getMaxX(), box.getMaxY()));
        return Math.abs(sides) == 4;
    }

    @SuppressWarnings("unchecked")
    private List<Run> near(Envelope box, WorkBudget budget) {
        List<Run> near = runs.query(box);
        budget.spend((long) SIDES_OF_A_RUN * near.size());
        return near;
    }
}
