package io.hereabouts.world.importing.osm;

import java.util.LinkedHashSet;
import java.util.SequencedSet;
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
 * An assembler of polygons from border lines that join end to end, in any order. A point is inside if an odd number of
 * rings surrounds it, regardless of the roles {@code inner} and {@code outer}. This rule supports holes, islands in
 * holes, and rings that touch at points or share segments. Not thread-safe.
 *
 * @see <a href="https://wiki.openstreetmap.org/wiki/Relation:multipolygon">Multipolygon relations</a>
 */
final class Rings {

    private static final PrecisionModel OSM_GRID = new PrecisionModel(1e7);

    private final GeometryFactory factory;
    private final Set<LineSegment> segments = new LinkedHashSet<>();
    private final SequencedSet<Coordinate> openEnds = new LinkedHashSet<>();

    Rings(GeometryFactory factory) {
        this.factory = factory;
    }

    /**
     * Adds the segments of a border line. A segment that is added twice is removed, because its two sides are then both
     * inside or both outside.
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
     * The area that the rings enclose.
     *
     * @param polygons the polygons in JTS normal form. The polygonizer starts rings at arbitrary points, and reading a
     *     file twice should produce the same geometry.
     * @param crossing a point at which two segments cross, which makes the rings invalid; null if there is none
     */
    record Area(Geometry polygons, @Nullable Coordinate crossing) {}

    /**
     * Assembles the added lines into polygons.
     *
     * @throws IllegalArgumentException if the lines do not form closed rings, or enclose nothing
     */
    Area area() {
        if (!openEnds.isEmpty()) {
            Coordinate at = openEnds.getFirst();
            throw new IllegalArgumentException(
                    "rings are not closed: " + openEnds.size() + " open ends, one at " + at.x + " " + at.y);
        }
        if (segments.isEmpty()) {
            throw new IllegalArgumentException(
                    "rings enclose nothing: they have no segments, or each segment occurs twice");
        }
        Geometry sides = unrolled().sides();
        if (sides.isSimple()) {
            return new Area(polygons(sides), null);
        }
        // Split the segments where they meet. If segments meet anywhere but at their ends, the polygonizer omits rings
        // or never returns.
        return new Area(polygons(noded(sides)), crossing(sides));
    }

    /**
     * Returns these rings with 360° added to their negative longitudes if they cross the antimeridian, so that no
     * segment spans more than 180°. Returns the rings unchanged if they do not cross it.
     */
    private Rings unrolled() {
        if (!jumps()) {
            return this;
        }
        Rings unrolled = new Rings(factory);
        segments.forEach(side -> unrolled.add(new Coordinate[] {eastern(side.p0), eastern(side.p1)}));
        // If shifting the longitudes does not help, the rings go around the whole Earth and stay unchanged.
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

    /**
     * Returns the segments split at all points where they meet, with these points rounded to OpenStreetMap's precision.
     */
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
