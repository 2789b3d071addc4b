package io.hereabouts.resolver.importing.osm;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.LineSegment;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.PrecisionModel;
import org.locationtech.jts.noding.MCIndexNoder;
import org.locationtech.jts.noding.Noder;
import org.locationtech.jts.noding.SegmentIntersectionDetector;
import org.locationtech.jts.noding.SegmentString;
import org.locationtech.jts.noding.SegmentStringUtil;
import org.locationtech.jts.noding.snapround.SnapRoundingNoder;
import org.locationtech.jts.operation.polygonize.Polygonizer;

/**
 * Makes polygons from the lines of their borders, which join end to end, in any order. A place is inside if an odd
 * number of rings lies around it, whatever roles the lines are said to have. That gives holes, islands in holes, and
 * rings that touch in points or share sides. For one thread.
 *
 * @see <a href="https://wiki.openstreetmap.org/wiki/Relation:multipolygon">Multipolygon relations</a>
 */
final class Rings {

    private static final PrecisionModel OSM_GRID = new PrecisionModel(1e7);

    private final GeometryFactory factory;
    private final Set<LineSegment> segments = new LinkedHashSet<>();
    private final Set<Coordinate> openEnds = new LinkedHashSet<>();

    Rings(GeometryFactory factory) {
        this.factory = factory;
    }

    /**
     * Adds a line. A side that is added twice is no border, since what lies on both sides of it is alike; so it is
     * dropped.
     */
    void add(Coordinate[] line) {
        for (int i = 1; i < line.length; i++) {
            if (!line[i].equals2D(line[i - 1])) {
                LineSegment segment = new LineSegment(line[i - 1], line[i]);
                segment.normalize();
                toggle(segment, segments);
                toggle(line[i - 1], openEnds);
                toggle(line[i], openEnds);
            }
        }
    }

    private static <T> void toggle(T element, Set<T> set) {
        if (!set.add(element)) {
            set.remove(element);
        }
    }

    /**
     * What the rings enclose.
     *
     * @param polygons in normal form, because the polygonizer begins rings anywhere and reading a file twice should
     *     give the same
     * @param crossing a place at which two sides cross, which makes the rings invalid; null if there is none
     */
    record Area(Geometry polygons, @Nullable Coordinate crossing) {}

    /** @throws IllegalArgumentException if the lines do not close to rings, or enclose nothing */
    Area area() {
        if (!openEnds.isEmpty()) {
            Coordinate at = openEnds.iterator().next();
            throw new IllegalArgumentException(
                    "rings are not closed: " + openEnds.size() + " open ends, one at " + at.x + " " + at.y);
        }
        if (segments.isEmpty()) {
            throw new IllegalArgumentException("rings enclose nothing: they have no side, or each side twice");
        }
        Geometry sides = unrolled().sides();
        if (sides.isSimple()) {
            return new Area(polygons(sides), null);
        }
        // of sides that meet anywhere but at their ends the polygonizer leaves out rings, or never returns
        return new Area(polygons(noded(sides)), crossing(sides));
    }

    /** Rings over the antimeridian with their western longitudes going on beyond 180°, so that no side jumps. */
    private Rings unrolled() {
        if (!jumps()) {
            return this;
        }
        Rings unrolled = new Rings(factory);
        segments.forEach(side -> unrolled.add(new Coordinate[] {eastern(side.p0), eastern(side.p1)}));
        // otherwise they go round the world
        return unrolled.jumps() || unrolled.segments.isEmpty() ? this : unrolled;
    }

    private boolean jumps() {
        return segments.stream().anyMatch(side -> Math.abs(side.p0.x - side.p1.x) > 180);
    }

    private static Coordinate eastern(Coordinate position) {
        return position.x < 0 ? new CoordinateXY(position.x + 360, position.y) : position;
    }

    private Geometry sides() {
        return factory.createMultiLineString(
                segments.stream().map(segment -> segment.toGeometry(factory)).toArray(LineString[]::new));
    }

    /** The same sides, cut where they meet. */
    private Geometry noded(Geometry sides) {
        Noder noder = new SnapRoundingNoder(OSM_GRID);
        noder.computeNodes(SegmentStringUtil.extractNodedSegmentStrings(sides));
        Rings cut = new Rings(factory);
        for (Object piece : noder.getNodedSubstrings()) {
            cut.add(((SegmentString) piece).getCoordinates());
        }
        return cut.sides();
    }

    private static @Nullable Coordinate crossing(Geometry sides) {
        SegmentIntersectionDetector detector = new SegmentIntersectionDetector();
        detector.setFindProper(true);
        new MCIndexNoder(detector).computeNodes(SegmentStringUtil.extractNodedSegmentStrings(sides));
        return detector.hasProperIntersection() ? detector.getIntersection() : null;
    }

    private static Geometry polygons(Geometry sides) {
        Polygonizer polygonizer = new Polygonizer(true);
        polygonizer.add(sides);
        return polygonizer.getGeometry().norm();
    }
}
