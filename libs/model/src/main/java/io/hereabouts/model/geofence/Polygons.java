package io.hereabouts.model.geofence;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.Antimeridian;
import io.hereabouts.model.geometry.PreparedReference;
import io.hereabouts.model.neighborhood.Condition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.algorithm.locate.IndexedPointInAreaLocator;
import org.locationtech.jts.algorithm.locate.PointOnGeometryLocator;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.Polygonal;
import org.locationtech.jts.geom.util.LinearComponentExtracter;

/**
 * An area of one or more polygons, which may have holes. Segments are straight in lon/lat (RFC 7946 §3.1.1), and 180°
 * and -180° are the same meridian. Testing a location takes time in proportion to the number of segments at its
 * latitude.
 */
public final class Polygons implements Area {

    private static final int STEPS_PER_TEST = 20;

    private final Geometry geometry;
    private final int segmentsAtOneLatitude;

    /** The point locators. Each part of a geometry collection needs its own locator, because the parts may overlap. */
    private final List<PointOnGeometryLocator> parts = new ArrayList<>(1);

    private final List<Envelope> boxes;
    /** The geometry, prepared for tests of distances and lines. Builds its indexes on first use. Guarded by this. */
    private final PreparedReference prepared;

    /**
     * Creates the area, and builds the index for testing locations.
     *
     * @param geometry valid and cut at the antimeridian. The caller must not modify it afterward.
     * @throws IllegalArgumentException if the geometry is not a POLYGON, a MULTIPOLYGON or a collection of these
     */
    public Polygons(Geometry geometry) {
        index(geometry);
        this.geometry = geometry;
        this.segmentsAtOneLatitude = segmentsAtOneLatitude(geometry);
        this.boxes = boxes(geometry);
        this.prepared = new PreparedReference(geometry);
    }

    private void index(Geometry part) {
        if (part instanceof Polygonal && !part.isEmpty()) {
            PointOnGeometryLocator locator = new IndexedPointInAreaLocator(part);
            // The first lookup builds the index. It is done here so that it does not delay the first real test.
            locator.locate(part.getCoordinate());
            parts.add(locator);
        } else if (part.getClass() == GeometryCollection.class && !part.isEmpty()) {
            for (int i = 0; i < part.getNumGeometries(); i++) {
                index(part.getGeometryN(i));
            }
        } else {
            throw new IllegalArgumentException("a " + part.getGeometryType() + " is not an area");
        }
    }

    /**
     * Returns the bounding box of the geometry. If the geometry touches the antimeridian, returns two boxes instead:
     * one for its western parts and one for its eastern parts.
     */
    private static List<Envelope> boxes(Geometry geometry) {
        Envelope whole = geometry.getEnvelopeInternal();
        if (!Antimeridian.isReachedBy(whole)) {
            return List.of(whole);
        }
        Envelope west = new Envelope(-180, -180, whole.getMinY(), whole.getMaxY());
        Envelope east = new Envelope(180, 180, whole.getMinY(), whole.getMaxY());
        for (int i = 0; i < geometry.getNumGeometries(); i++) {
            Envelope part = geometry.getGeometryN(i).getEnvelopeInternal();
            (part.getMinX() + part.getMaxX() < 0 ? west : east).expandToInclude(part);
        }
        return List.of(west, east);
    }

    /**
     * Returns the largest number of segments that meet any one parallel. This number bounds the cost of
     * {@link #covers}, which examines all segments at the location's latitude.
     */
    public int segmentsAtOneLatitude() {
        return segmentsAtOneLatitude;
    }

    private static int segmentsAtOneLatitude(Geometry geometry) {
        double[] souths = new double[geometry.getNumPoints()];
        double[] norths = new double[souths.length];
        int segments = 0;
        for (Object ring : LinearComponentExtracter.getLines(geometry)) {
            Coordinate[] positions = ((Geometry) ring).getCoordinates();
            for (int i = 1; i < positions.length; i++) {
                souths[segments] = Math.min(positions[i - 1].y, positions[i].y);
                norths[segments++] = Math.max(positions[i - 1].y, positions[i].y);
            }
        }
        Arrays.sort(souths, 0, segments);
        Arrays.sort(norths, 0, segments);
        int most = 0;
        int ended = 0;
        for (int begun = 1; begun <= segments; begun++) {
            while (norths[ended] < souths[begun - 1]) {
                ended++;
            }
            most = Math.max(most, begun - ended);
        }
        return most;
    }

    /** Returns the geometry, which the caller must not modify. */
    public Geometry geometry() {
        return geometry;
    }

    @Override
    public boolean covers(Location location) {
        return covers(location.lon(), location.lat())
                || (Math.abs(location.lon()) == 180 && covers(-location.lon(), location.lat()));
    }

    @Override
    public boolean covers(Location location, WorkBudget budget) {
        budget.spend(STEPS_PER_TEST + 2L * (parts.size() + segmentsAtOneLatitude));
        return covers(location);
    }

    private boolean covers(double lon, double lat) {
        CoordinateXY point = new CoordinateXY(lon, lat);
        for (PointOnGeometryLocator part : parts) {
            if (part.locate(point) != org.locationtech.jts.geom.Location.EXTERIOR) {
                return true;
            }
        }
        return false;
    }

    @Override
    public synchronized boolean isNear(Location location, double metres, WorkBudget budget) {
        return covers(location, budget) || (metres > 0 && prepared.isOutlineWithin(location.point(), metres, budget));
    }

    @Override
    public synchronized boolean isCrossedBy(Location from, Location to, WorkBudget budget) {
        return from.lineTo(to).stream().anyMatch(line -> prepared.satisfies(line, Condition.INTERSECTS, budget));
    }

    @Override
    public List<Envelope> boxes() {
        return boxes;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Polygons that && geometry.equalsExact(that.geometry);
    }

    @Override
    public int hashCode() {
        return boxes.hashCode();
    }

    @Override
    public String toString() {
        return geometry.toText();
    }

    @Override
    public boolean isCheap() {
        return false;
    }
}
