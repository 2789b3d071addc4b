package io.hereabouts.model.entity;

import io.hereabouts.model.cost.NodingCost;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import org.locationtech.jts.densify.Densifier;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateArrays;
import org.locationtech.jts.geom.CoordinateFilter;
import org.locationtech.jts.geom.CoordinateList;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.LinearRing;
import org.locationtech.jts.geom.Polygon;
import org.locationtech.jts.geom.util.AffineTransformation;
import org.locationtech.jts.geom.util.PolygonExtracter;
import org.locationtech.jts.operation.overlayng.OverlayNG;
import org.locationtech.jts.operation.overlayng.OverlayNGRobust;

/**
 * Cuts lines and polygons that cross the antimeridian (longitude ±180°) into parts on either side of it, as RFC 7946
 * §3.1.9 recommends. Test a geometry with {@link #isUncut}, and then call {@link #unrolled} and {@link #cut}.
 *
 * <p>An uncut geometry can be written in two ways:
 *
 * <ul>
 *   <li>Unrolled: longitudes continue beyond ±180, up to ±360, as in a line from 170 to 190.
 *   <li>With a jump: all longitudes are within ±180, and two consecutive positions are more than 180° apart, as in a
 *       line from 170 to -170. The segment between them goes the short way, across the antimeridian. To go the long
 *       way, put a position in between.
 * </ul>
 *
 * <p>180 and -180 are the same meridian, so a segment from one to the other normally stays on that meridian. The
 * segment goes around the world only if the normal reading makes no sense, as in a latitude band or a polar cap. That
 * is the case if the line would turn back on itself along the meridian, if a ring or a parallel would collapse to that
 * meridian, or if a simple ring would no longer close.
 *
 * <p>A geometry that is already cut is left as it is. Rings whose {@link NodingCost} is too high may be rejected with
 * an {@link IllegalArgumentException}. Stateless.
 */
public final class Antimeridian {

    private static final double HALF = 180;
    private static final double WHOLE = 360;
    private static final Envelope CUTTABLE = new Envelope(-WHOLE, WHOLE, -90, 90);
    private static final int MAX_TURNS = 3;

    /** The largest difference from ±180, in degrees, that counts as a rounding error. It is about 0.0001 mm. */
    private static final double ROUNDING = 1e-12;

    private Antimeridian() {}

    /** Returns whether a box, given in longitudes within ±180, touches the antimeridian. */
    public static boolean isReachedBy(Envelope box) {
        return box.getMinX() <= -HALF || box.getMaxX() >= HALF;
    }

    /**
     * Returns the geometry with exactly ±180 for each longitude that misses ±180 by a rounding error, such as the
     * 180.00000000000006 of reprojected data. The argument is not modified.
     */
    public static Geometry snapped(Geometry geometry) {
        Envelope box = geometry.getEnvelopeInternal();
        // A point just short of the antimeridian needs no snapping, because it has no segment to be misread.
        if (Math.max(-box.getMinX(), box.getMaxX()) <= (geometry.getDimension() == 0 ? HALF : HALF - ROUNDING)) {
            return geometry;
        }
        Geometry snapped = geometry.copy();
        snapped.apply((CoordinateFilter)
                c -> c.x = Math.abs(Math.abs(c.x) - HALF) < ROUNDING ? Math.copySign(HALF, c.x) : c.x);
        snapped.geometryChanged();
        return snapped;
    }

    /**
     * Returns whether a line or polygon still has to be cut: its longitudes continue beyond ±180, or they jump across
     * the antimeridian. Returns false if a position lies outside longitudes ±360 or latitudes ±90.
     */
    public static boolean isUncut(Geometry geometry) {
        if (geometry.getDimension() == 0 || !CUTTABLE.covers(geometry.getEnvelopeInternal())) {
            return false;
        }
        for (int i = 0; i < geometry.getNumGeometries(); i++) {
            Geometry part = geometry.getGeometryN(i);
            if (goesBeyond(part) || lines(part).stream().anyMatch(Antimeridian::jumps)) {
                return true;
            }
        }
        return false;
    }

    private static boolean goesBeyond(Geometry part) {
        Envelope box = part.getEnvelopeInternal();
        return box.getMinX() < -HALF || box.getMaxX() > HALF;
    }

    private static List<LineString> lines(Geometry part) {
        if (!(part instanceof Polygon polygon)) {
            return part instanceof LineString line ? List.of(line) : List.of();
        }
        List<LineString> rings = new ArrayList<>();
        rings.add(polygon.getExteriorRing());
        for (int i = 0; i < polygon.getNumInteriorRing(); i++) {
            rings.add(polygon.getInteriorRingN(i));
        }
        return rings;
    }

    private static boolean jumps(LineString line) {
        return line.getEnvelopeInternal().getWidth() > HALF
                && Arrays.stream(turns(line)).anyMatch(turn -> turn != 0);
    }

    /**
     * Returns, for each position, the multiple of 360 to add to its longitude so that no segment jumps across the map.
     */
    private static double[] turns(LineString line) {
        Coordinate[] positions = line.getCoordinates();
        boolean onlyMeridian = Arrays.stream(positions).allMatch(position -> Math.abs(position.x) == HALF);
        double[] turns = turns(
                positions,
                end -> (onlyMeridian && (line.isClosed() || positions[end - 1].y == positions[end].y))
                        || turnsBack(positions, end));
        if (isOpenRing(line, turns)) {
            double[] asDrawn = turns(positions, end -> true);
            if (!isOpenRing(line, asDrawn)
                    && isSimple(line.getFactory().createLinearRing(turned(positions, asDrawn)))) {
                return asDrawn;
            }
        }
        return turns;
    }

    private static boolean isSimple(LinearRing ring) {
        NodingCost.requireCheapNoding(ring);
        return ring.isSimple();
    }

    private static boolean isOpenRing(LineString line, double[] turns) {
        return line instanceof LinearRing && turns.length > 0 && turns[turns.length - 1] != 0;
    }

    /**
     * Returns, for each position, the multiple of 360 to add to its longitude so that no segment jumps across the map.
     *
     * @param goesRound decides whether a segment between -180 and 180 goes around the world. Its argument is the index
     *     of the segment's end.
     */
    private static double[] turns(Coordinate[] positions, IntPredicate goesRound) {
        double[] turns = new double[positions.length];
        for (int i = 1; i < positions.length; i++) {
            double step = positions[i].x - positions[i - 1].x;
            boolean jump = Math.abs(step) > HALF && (Math.abs(step) < WHOLE || !goesRound.test(i));
            turns[i] = turns[i - 1] - (jump ? Math.signum(step) * WHOLE : 0);
        }
        return turns;
    }

    /**
     * Returns whether the line would turn back on itself at the segment that ends at index {@code end}: it arrives
     * along the antimeridian, and leaves along the antimeridian in the opposite direction.
     */
    private static boolean turnsBack(Coordinate[] positions, int end) {
        return alongMeridian(positions, end - 1, -1) * alongMeridian(positions, end, 1) > 0;
    }

    /**
     * Returns 1 if the next different position is due north of the position at {@code from}, -1 if it is due south, and
     * otherwise 0.
     *
     * @param step 1 to look forward along the line, -1 to look backward
     */
    private static double alongMeridian(Coordinate[] positions, int from, int step) {
        boolean closed = CoordinateArrays.isRing(positions);
        for (int i = from + step; closed || (i >= 0 && i < positions.length); i += step) {
            Coordinate next = positions[Math.floorMod(i, positions.length)];
            if (!next.equals2D(positions[from])) {
                return next.x == positions[from].x ? Math.signum(next.y - positions[from].y) : 0;
            }
        }
        return 0;
    }

    private static Coordinate[] turned(Coordinate[] positions, double[] turns) {
        Coordinate[] turned = new Coordinate[positions.length];
        Arrays.setAll(turned, i -> new CoordinateXY(positions[i].x + turns[i], positions[i].y));
        return turned;
    }

    /**
     * Returns the same geometry with longitudes that continue beyond ±180 instead of jumping. For example, a line from
     * 170 to -170 becomes a line from 170 to 190.
     *
     * @throws IllegalArgumentException if a ring goes around a pole, or if the result spans more than 3 × 360°
     */
    public static Geometry unrolled(Geometry geometry) {
        GeometryFactory factory = geometry.getFactory();
        List<Geometry> parts = new ArrayList<>();
        for (int i = 0; i < geometry.getNumGeometries(); i++) {
            Geometry part = geometry.getGeometryN(i);
            switch (part) {
                case Polygon polygon -> PolygonExtracter.getPolygons(unrolled(polygon, factory), parts);
                case LineString line -> parts.add(factory.createLineString(unrolled(line, goesBeyond(part))));
                default -> parts.add(part);
            }
        }
        Geometry unrolled = parts.size() == 1 ? parts.get(0) : factory.buildGeometry(parts);
        if (unrolled.getEnvelopeInternal().getWidth() > MAX_TURNS * WHOLE) {
            throw new IllegalArgumentException("geometry goes around the world more than " + MAX_TURNS + " times");
        }
        return unrolled;
    }

    private static Geometry unrolled(Polygon polygon, GeometryFactory factory) {
        boolean asItIs = goesBeyond(polygon);
        LinearRing shell = factory.createLinearRing(unrolled(polygon.getExteriorRing(), asItIs));
        LinearRing[] holes = new LinearRing[polygon.getNumInteriorRing()];
        for (int i = 0; i < holes.length; i++) {
            Coordinate[] hole = unrolled(polygon.getInteriorRingN(i), asItIs);
            holes[i] = factory.createLinearRing(shiftedIntoShell(hole, shell.getEnvelopeInternal()));
        }
        Polygon unrolled = factory.createPolygon(shell, holes);
        return shell.getEnvelopeInternal().getWidth() == WHOLE ? withHolesAtBothEnds(unrolled) : unrolled;
    }

    /**
     * Fits the holes into a polygon that goes around the whole world, such as a latitude band or a polar cap. A hole
     * that crosses the antimeridian becomes a notch in both the western and the eastern end of the polygon.
     */
    private static Geometry withHolesAtBothEnds(Polygon band) {
        List<Polygon> rings = lines(band).stream()
                .map(ring -> band.getFactory().createPolygon(ring.getCoordinates()))
                .toList();
        Geometry shell = rings.get(0);
        Envelope box = shell.getEnvelopeInternal();
        if (rings.stream().allMatch(ring -> box.covers(ring.getEnvelopeInternal()))
                || rings.stream()
                        .map(Geometry::getEnvelopeInternal)
                        .anyMatch(ring -> ring.getMinY() < box.getMinY() || ring.getMaxY() > box.getMaxY())) {
            return band;
        }
        List<Geometry> holes = new ArrayList<>();
        for (double turn : new double[] {0, WHOLE, -WHOLE}) {
            AffineTransformation move = AffineTransformation.translationInstance(turn, 0);
            rings.stream()
                    .skip(1)
                    .map(move::transform)
                    .filter(hole -> box.intersects(hole.getEnvelopeInternal()))
                    .forEach(holes::add);
        }
        Geometry notches = band.getFactory().createMultiPolygon(holes.toArray(Polygon[]::new));
        NodingCost.requireCheapOverlay(band.getFactory().createGeometryCollection(new Geometry[] {shell, notches}));
        if (!shell.isValid() || !holes.stream().allMatch(Geometry::isValid)) {
            return band;
        }
        return OverlayNGRobust.overlay(
                shell, notches.isValid() ? notches : OverlayNGRobust.union(holes), OverlayNG.DIFFERENCE);
    }

    private static Coordinate[] unrolled(LineString line, boolean asItIs) {
        double[] turns = asItIs ? new double[line.getNumPoints()] : turns(line);
        if (isOpenRing(line, turns)) {
            throw new IllegalArgumentException(
                    "ring goes around a pole; it has to be cut at the antimeridian (RFC 7946 §3.1.9)");
        }
        return turned(line.getCoordinates(), turns);
    }

    /**
     * Returns the hole, shifted by ±360° if that puts it inside the box of its shell. A hole and its shell may be
     * written on different sides of the antimeridian.
     */
    private static Coordinate[] shiftedIntoShell(Coordinate[] hole, Envelope shell) {
        for (double turn : new double[] {0, WHOLE, -WHOLE}) {
            Coordinate[] moved = new Coordinate[hole.length];
            Envelope box = new Envelope();
            for (int i = 0; i < hole.length; i++) {
                moved[i] = new CoordinateXY(hole[i].x + turn, hole[i].y);
                box.expandToInclude(moved[i]);
            }
            if (shell.covers(box)) {
                return moved;
            }
        }
        return hole;
    }

    /** Returns the number of segments of an unrolled geometry that cross the antimeridian, reach it or leave it. */
    static int crossings(Geometry unrolled) {
        int crossings = 0;
        for (int part = 0; part < unrolled.getNumGeometries(); part++) {
            for (LineString line : lines(unrolled.getGeometryN(part))) {
                for (int i = 1; i < line.getNumPoints(); i++) {
                    double from = line.getCoordinateN(i - 1).x;
                    double to = line.getCoordinateN(i).x;
                    // The mirrored test makes a position on the antimeridian count from both sides.
                    crossings +=
                            westernLimit(from) != westernLimit(to) || westernLimit(-from) != westernLimit(-to) ? 1 : 0;
                }
            }
        }
        return crossings;
    }

    /**
     * Cuts an unrolled geometry at the antimeridian, and shifts all parts into longitudes ±180. Segments longer than
     * 180° get positions in between, because they would otherwise be read as going the short way.
     *
     * @param unrolled a valid result of {@link #unrolled} that consists of lines or of polygons
     */
    public static Geometry cut(Geometry unrolled) {
        List<Geometry> parts = new ArrayList<>();
        for (int i = 0; i < unrolled.getNumGeometries(); i++) {
            if (unrolled.getGeometryN(i) instanceof LineString line) {
                cutLine(line, parts);
            } else {
                cutPolygon(unrolled.getGeometryN(i), parts);
            }
        }
        return Densifier.densify(unrolled.getFactory().buildGeometry(parts), HALF);
    }

    /**
     * Cuts a line segment by segment, and adds the pieces to {@code parts}. A JTS overlay is not used because it would
     * also cut the line where it crosses itself, which n segments can do n² times.
     */
    private static void cutLine(LineString line, List<Geometry> parts) {
        double west = westernLimit(line.getCoordinateN(0).x);
        CoordinateList part = new CoordinateList();
        Coordinate from = line.getCoordinateN(0);
        for (Coordinate to : line.getCoordinates()) {
            while (to.x < west || to.x > west + WHOLE) {
                double edge = to.x < west ? west : west + WHOLE;
                from = new CoordinateXY(edge, from.y + (edge - from.x) / (to.x - from.x) * (to.y - from.y));
                part.add(from, false);
                add(part, line.getFactory(), west, parts);
                west += to.x < west ? -WHOLE : WHOLE;
                part = new CoordinateList(new Coordinate[] {from});
            }
            part.add(to, false);
            from = to;
        }
        add(part, line.getFactory(), west, parts);
    }

    private static void add(CoordinateList part, GeometryFactory factory, double west, List<Geometry> parts) {
        if (part.size() > 1) {
            parts.add(moved(factory.createLineString(part.toCoordinateArray()), west));
        }
    }

    private static void cutPolygon(Geometry polygon, List<Geometry> parts) {
        Envelope whole = polygon.getEnvelopeInternal();
        for (double west = westernLimit(whole.getMinX()); west < whole.getMaxX(); west += WHOLE) {
            Geometry world = polygon.getFactory()
                    .toGeometry(new Envelope(west, west + WHOLE, whole.getMinY() - 1, whole.getMaxY() + 1));
            Geometry inside = OverlayNGRobust.overlay(polygon, world, OverlayNG.INTERSECTION);
            for (int i = 0; i < inside.getNumGeometries(); i++) {
                Geometry part = inside.getGeometryN(i);
                if (!part.isEmpty() && part.getDimension() == polygon.getDimension()) {
                    parts.add(moved(part, west));
                }
            }
        }
    }

    /** Returns the western limit (…, -540, -180, 180, …) of the range of 360° that contains an unrolled longitude. */
    private static double westernLimit(double longitude) {
        return -HALF + WHOLE * Math.floor((longitude + HALF) / WHOLE);
    }

    /**
     * Shifts a part from the range of 360° that begins at {@code west} into longitudes ±180. The result is clamped,
     * because a rounding error may have put a cut just beyond that range.
     */
    private static Geometry moved(Geometry part, double west) {
        Geometry moved = part.copy();
        moved.apply((CoordinateFilter) c -> c.x = Math.clamp(c.x - (west + HALF), -HALF, HALF));
        moved.geometryChanged();
        return moved;
    }
}
