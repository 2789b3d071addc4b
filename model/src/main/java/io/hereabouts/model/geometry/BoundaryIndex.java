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
 * The boundary of an area, to tell quickly what lies clear of it. That is nearly every candidate of a large area.
 *
 * <p>JTS' prepared geometries sort all sides of an area, which takes longer than to decide some hundred candidates.
 * Sides that follow each other are near each other anyway, so here only runs of them are indexed.
 *
 * <p>For many candidates a grid is laid over the area, of 30 kB at most: what lies in a cell that is clear of the
 * boundary is where that cell is. Not thread-safe.
 */
final class BoundaryIndex {

    private static final int SIDES_OF_A_RUN = 16;
    private static final int CELLS_ACROSS = 16;
    /** Cells cost time and heap, and pay only where they have several candidates each. */
    private static final int LOCATED_WITHOUT_GRID = CELLS_ACROSS * CELLS_ACROSS;

    /** The sides of a ring between two of its vertices. */
    @SuppressWarnings("ArrayRecordComponent") // runs are never compared
    private record Run(Coordinate[] ring, int first, int last) {}

    /** @param location of all of the box, as {@link #locate(Geometry, WorkBudget)} means it */
    private record Cell(Envelope box, int location) {}

    private final HPRtree runs = new HPRtree();
    private final Envelope extent;
    /** Those that were asked for, numbered row by row. */
    private final Map<Integer, Cell> cells = new HashMap<>();

    private long located;

    /** @param area a valid polygon or multipolygon */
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
     * Where all of a geometry is: {@link Location#INTERIOR} or {@link Location#EXTERIOR}; {@link Location#BOUNDARY} if
     * the boundary meets its bounding box, so that it may be anywhere.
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

    /** The {@link Location} of a point, exactly. */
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

    /** Whether all corners of the box are on one side of the line through two points. */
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
