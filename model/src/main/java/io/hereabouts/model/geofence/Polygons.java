package io.hereabouts.model.geofence;

import io.hereabouts.model.entity.Antimeridian;
import io.hereabouts.model.geometry.PreparedReference;
import io.hereabouts.model.neighborhood.Condition;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.algorithm.locate.IndexedPointInAreaLocator;
import org.locationtech.jts.algorithm.locate.PointOnGeometryLocator;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.Polygonal;

/**
 * One or more polygons, with holes, whose edges are straight in lon/lat (RFC 7946 §3.1.1). 180° and -180° are one
 * meridian. A test takes time in proportion to the edges at the location's latitude.
 */
public final class Polygons implements Area {

    private final Geometry geometry;

    /** One for each part of a collection, since those may overlap. */
    private final List<PointOnGeometryLocator> parts = new ArrayList<>(1);

    private final List<Envelope> boxes;
    /** Guarded by this. Builds its indexes when they are first needed. */
    private final PreparedReference prepared;

    /**
     * @param geometry valid, and cut at the antimeridian; not to be changed afterwards
     * @throws IllegalArgumentException if it is no POLYGON, MULTIPOLYGON or collection of those
     */
    public Polygons(Geometry geometry) {
        index(geometry);
        this.geometry = geometry;
        this.boxes = boxes(geometry);
        this.prepared = new PreparedReference(geometry);
    }

    private void index(Geometry part) {
        if (part instanceof Polygonal && !part.isEmpty()) {
            PointOnGeometryLocator locator = new IndexedPointInAreaLocator(part);
            // builds the index now, and not on the thread that tests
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

    /** One on each side of the antimeridian if it reaches that, and is narrow enough. */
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

    /** Not to be changed. */
    public Geometry geometry() {
        return geometry;
    }

    @Override
    public boolean covers(Location location) {
        return covers(location.lon(), location.lat())
                || (Math.abs(location.lon()) == 180 && covers(-location.lon(), location.lat()));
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
    public synchronized boolean isNear(Location location, double metres) {
        return covers(location) || (metres > 0 && prepared.isOutlineWithin(location.point(), metres));
    }

    @Override
    public synchronized boolean isCrossedBy(Location from, Location to) {
        return from.lineTo(to).stream().anyMatch(line -> prepared.satisfies(line, Condition.INTERSECTS));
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
