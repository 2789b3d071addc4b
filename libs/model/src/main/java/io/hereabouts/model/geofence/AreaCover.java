package io.hereabouts.model.geofence;

import io.hereabouts.model.cost.NodingCost;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.Antimeridian;
import io.hereabouts.model.entity.GeometryRules;
import io.hereabouts.model.geometry.NearBoxes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicData;
import net.sf.geographiclib.GeodesicMask;
import org.locationtech.jts.algorithm.ConvexHull;
import org.locationtech.jts.densify.Densifier;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.LineSegment;
import org.locationtech.jts.geom.Polygon;
import org.locationtech.jts.geom.Polygonal;
import org.locationtech.jts.geom.PrecisionModel;
import org.locationtech.jts.geom.util.GeometryFixer;
import org.locationtech.jts.geom.util.LinearComponentExtracter;
import org.locationtech.jts.geom.util.PolygonExtracter;
import org.locationtech.jts.index.hprtree.HilbertEncoder;
import org.locationtech.jts.operation.overlayng.OverlayNG;
import org.locationtech.jts.operation.overlayng.OverlayNGRobust;
import org.locationtech.jts.operation.union.CascadedPolygonUnion;
import org.locationtech.jts.operation.union.UnionStrategy;
import org.locationtech.jts.precision.GeometryPrecisionReducer;
import org.locationtech.jts.simplify.DouglasPeuckerSimplifier;

/**
 * Computes polygons that cover everything within a geodesic distance of a geometry, and only little more.
 *
 * <p>The cover is the union of the geometry's repaired polygons and of <em>capsules</em> along its simplified outlines.
 * A capsule is the convex hull of the circles around the ends of one long segment, or of several short segments and
 * points that are close together. The radius of the circles includes all errors of the approximation, so the cover is
 * never too small. JTS's buffer is not used, because it is planar, and its work cannot be bounded.
 *
 * <p>The same input always gives the same cover. Each method throws a {@link TooComplexException} before it would
 * exceed the budget. Not thread-safe.
 */
public final class AreaCover {

    /** The grid of the result, which is about a meter wide, so that its text is short. */
    private static final PrecisionModel FIVE_DECIMALS = new PrecisionModel(1e5);

    /** The farthest that rounding to {@link #FIVE_DECIMALS} moves an outline, in meters. */
    private static final double ROUNDING = 0.8;

    // These parts of the tolerance are the errors that each step may make. Simplifying can err inward or outward, so it
    // counts twice.
    private static final double SIMPLIFYING = 0.2;
    private static final double GROUPING = 0.35;
    private static final double CORNERS = 0.25;

    /** The greatest length of a degree of latitude or longitude. */
    private static final double METRES_PER_DEGREE = 111_700;

    /** The latitude beyond which a capsule is a polar cap, because a circle is far from convex in lon/lat there. */
    private static final double NEAR_POLE = 88;

    /** More capsules than this would take long, and their union would hardly fit into a geofence. */
    private static final int MAX_CAPSULES = 1_500;

    /** The number of segments that are simplified together. The work of Douglas-Peucker is quadratic at worst. */
    private static final int RUN = 256;

    private static final int HILBERT_LEVEL = 15;

    private static final int STEPS_PER_POSITION = 50;
    private static final int STEPS_PER_SEGMENT = 300;
    private static final int STEPS_PER_CROSSING = 400;
    private static final int STEPS_PER_OVERLAY = 2_000;

    private static final GeometryFactory FACTORY = new GeometryFactory();

    private final double metres;
    private final WorkBudget budget;

    /** The points, lines and rings. Their longitudes continue beyond ±180 where they cross the antimeridian. */
    private final List<Coordinate[]> outlines = new ArrayList<>();

    private final Geometry interior;

    /**
     * Repairs and merges the polygons of a geometry. If the distance is 0, its points and lines are ignored.
     *
     * @param geometry any geometry in lon/lat, valid or not
     * @param metres finite and not negative
     * @throws IllegalArgumentException if a coordinate is out of range, or if there is nothing to cover
     */
    public AreaCover(Geometry geometry, double metres, WorkBudget budget) {
        Circle.checkRadius(metres);
        this.metres = metres;
        this.budget = budget;
        List<Geometry> polygons = new ArrayList<>();
        add(geometry, polygons);
        this.interior = union(polygons);
        if (metres == 0 ? interior.isEmpty() : outlines.isEmpty()) {
            throw new IllegalArgumentException(
                    geometry.isEmpty() ? "geometry is EMPTY" : "geometry has no area, so it needs a distance");
        }
    }

    private void add(Geometry geometry, List<Geometry> polygons) {
        if (geometry instanceof GeometryCollection) {
            for (int i = 0; i < geometry.getNumGeometries(); i++) {
                add(geometry.getGeometryN(i), polygons);
            }
        } else if (!geometry.isEmpty() && (metres > 0 || geometry instanceof Polygon)) {
            budget.spend((long) STEPS_PER_POSITION * geometry.getNumPoints());
            Geometry part = unrolled(Antimeridian.snapped(geometry));
            if (part.getDimension() == 0) {
                outlines.add(part.getCoordinates());
            }
            for (Object line : LinearComponentExtracter.getLines(part)) {
                outlines.add(((Geometry) line).getCoordinates());
            }
            if (part.getDimension() == 2) {
                addRepaired(part, polygons);
            }
        }
    }

    private static Geometry unrolled(Geometry part) {
        if (Antimeridian.isUncut(part)) {
            return Antimeridian.unrolled(part);
        }
        GeometryRules.problemOfPositions(part).ifPresent(problem -> {
            throw new IllegalArgumentException(problem);
        });
        return part;
    }

    private void addRepaired(Geometry polygon, List<Geometry> polygons) {
        charge(polygon, budget);
        Geometry valid = polygon;
        if (!polygon.isValid()) {
            NodingCost.requireCheapOverlay(polygon);
            valid = GeometryFixer.fix(polygon);
        }
        if (!valid.isEmpty()) {
            PolygonExtracter.getPolygons(
                    Antimeridian.isUncut(valid) ? GeometryRules.canonical(valid) : valid, polygons);
        }
    }

    /** Returns the repaired polygons, which are the exact cover if the distance is 0. */
    public Geometry interior() {
        return interior;
    }

    /**
     * Returns a valid cover that is cut at the antimeridian, or empty if the geometry has too many details for the
     * tolerance.
     *
     * @param tolerance how many meters the cover may extend beyond the distance, except near a pole; at least 5
     */
    public Optional<Geometry> within(double tolerance) {
        double error = tolerance - 2 * ROUNDING;
        double radius = metres + ROUNDING + SIMPLIFYING * error;
        // The hull of two circles that are this far apart extends beyond them by at most the error of grouping.
        double groupMetres = Math.sqrt(8 * radius * GROUPING * error);
        List<Set<Coordinate>> groups =
                grouped(segments(SIMPLIFYING * error / METRES_PER_DEGREE), groupMetres / METRES_PER_DEGREE);
        if (groups.size() > MAX_CAPSULES) {
            return Optional.empty();
        }
        Capsules capsules = new Capsules(radius, CORNERS * error);
        List<Geometry> parts = new ArrayList<>();
        groups.forEach(group -> PolygonExtracter.getPolygons(capsules.around(group), parts));
        Geometry cover = union(union(parts), interior);
        charge(cover, budget);
        // A segment of more than 180° would be read as going the short way around.
        return Optional.of(Densifier.densify(GeometryPrecisionReducer.reduce(cover, FIVE_DECIMALS), 180));
    }

    /** Returns the segments of the outlines, simplified by some degrees. A point is a segment without length. */
    private List<LineSegment> segments(double degrees) {
        List<LineSegment> segments = new ArrayList<>();
        for (Coordinate[] outline : outlines) {
            budget.spend((long) STEPS_PER_POSITION * outline.length);
            if (outline.length == 1) {
                addPieces(new LineSegment(outline[0], outline[0]), segments);
            }
            for (int from = 0; from < outline.length - 1; from += RUN) {
                Coordinate[] run = Arrays.copyOfRange(outline, from, Math.min(outline.length, from + RUN + 1));
                Coordinate[] simple = DouglasPeuckerSimplifier.simplify(FACTORY.createLineString(run), degrees)
                        .getCoordinates();
                for (int i = 1; i < simple.length; i++) {
                    addPieces(new LineSegment(simple[i - 1], simple[i]), segments);
                }
            }
        }
        return segments;
    }

    /** Splits a segment after each degree of latitude, because the width of a circle depends on its latitude. */
    private void addPieces(LineSegment whole, List<LineSegment> segments) {
        int pieces = 1 + (int) Math.abs(whole.p1.y - whole.p0.y);
        budget.spend((long) STEPS_PER_SEGMENT * pieces);
        Coordinate from = whole.p0;
        for (int piece = 1; piece <= pieces; piece++) {
            Coordinate to = piece == pieces ? whole.p1 : whole.pointAlong((double) piece / pieces);
            segments.add(new LineSegment(from, to));
            from = to;
        }
    }

    /** Groups the ends of the segments. A group has only one segment, or else a diameter of at most some degrees. */
    private static List<Set<Coordinate>> grouped(List<LineSegment> segments, double degrees) {
        Envelope extent = new Envelope();
        segments.forEach(segment -> extent.expandToInclude(box(segment)));
        HilbertEncoder hilbert = new HilbertEncoder(HILBERT_LEVEL, extent);
        // Each value has the position on the Hilbert curve in its upper half, and the segment's index in its lower
        // half.
        long[] order = new long[segments.size()];
        Arrays.setAll(order, i -> (long) hilbert.encode(box(segments.get(i))) << Integer.SIZE | i);
        Arrays.sort(order);
        List<Set<Coordinate>> groups = new ArrayList<>();
        Envelope ofGroup = new Envelope();
        for (long each : order) {
            LineSegment segment = segments.get((int) each);
            ofGroup.expandToInclude(box(segment));
            if (groups.isEmpty() || ofGroup.getDiameter() > degrees) {
                groups.add(new LinkedHashSet<>());
                ofGroup = box(segment);
            }
            Collections.addAll(groups.getLast(), segment.p0, segment.p1);
        }
        return groups;
    }

    private static Envelope box(LineSegment segment) {
        return new Envelope(segment.p0, segment.p1);
    }

    /** Makes the capsules of one radius. */
    private final class Capsules {

        private final double radius;

        /** How many meters the corners of a polygon lie outside the circle that it stands for. */
        private final double excess;

        private final Map<Coordinate, Coordinate[]> circles = new HashMap<>();

        Capsules(double radius, double excess) {
            this.radius = radius;
            this.excess = excess;
        }

        Geometry around(Set<Coordinate> group) {
            Geometry centers = hull(group);
            Geometry capsule;
            if (group.stream().anyMatch(center -> farthestLatitude(center) > NEAR_POLE)) {
                Envelope box =
                        NearBoxes.around(centers.getEnvelopeInternal(), radius).get(0);
                capsule = FACTORY.toGeometry(new Envelope(-180, 180, box.getMinY(), box.getMaxY()));
            } else {
                List<Coordinate> corners = new ArrayList<>();
                for (Coordinate center : centers.getCoordinates()) {
                    Collections.addAll(corners, circles.computeIfAbsent(center, this::circle));
                }
                capsule = hull(corners);
            }
            return Antimeridian.isReachedBy(capsule.getEnvelopeInternal()) ? Antimeridian.cut(capsule) : capsule;
        }

        private double farthestLatitude(Coordinate center) {
            // A degree of latitude is at most 1.1 % shorter than METRES_PER_DEGREE.
            return Math.abs(center.y) + 1.011 * (radius + excess) / METRES_PER_DEGREE;
        }

        private Coordinate[] circle(Coordinate center) {
            // A side that is straight in lon/lat is bent on the Earth, by at most 1.1 tan(latitude) / Earth's radius.
            double bend = 1.1 * Math.tan(Math.toRadians(farthestLatitude(center))) / Geodesic.WGS84.EquatorialRadius();
            double outer = radius + excess;
            double halfAngle = Math.acos(1 - excess / (outer * (1 + bend * outer)));
            Coordinate[] corners = new Coordinate[(int) Math.ceil(Math.PI / halfAngle)];
            budget.spend(3L * STEPS_PER_POSITION * corners.length);
            for (int i = 0; i < corners.length; i++) {
                GeodesicData corner = Geodesic.WGS84.Direct(
                        center.y, 0, 360.0 * i / corners.length, outer, GeodesicMask.LATITUDE | GeodesicMask.LONGITUDE);
                corners[i] = new CoordinateXY(center.x + corner.lon2, corner.lat2);
            }
            return corners;
        }
    }

    private static Geometry hull(Collection<Coordinate> positions) {
        return new ConvexHull(positions.toArray(Coordinate[]::new), FACTORY).getConvexHull();
    }

    private Geometry union(List<Geometry> polygons) {
        if (polygons.isEmpty()) {
            return FACTORY.createPolygon();
        }
        return CascadedPolygonUnion.union(polygons, new UnionStrategy() {
            @Override
            public Geometry union(Geometry one, Geometry other) {
                return AreaCover.this.union(one, other);
            }

            @Override
            public boolean isFloatingPrecision() {
                return true;
            }
        });
    }

    private Geometry union(Geometry one, Geometry other) {
        return overlay(one, other, OverlayNG.UNION, budget);
    }

    /**
     * Overlays valid polygons, and returns the polygons of the result, without any lines or points.
     *
     * @param operation a constant of {@link OverlayNG}, such as {@link OverlayNG#DIFFERENCE}
     */
    private static Geometry overlay(Geometry one, Geometry other, int operation, WorkBudget budget) {
        charge(FACTORY.createGeometryCollection(new Geometry[] {one, other}), budget);
        Geometry result = OverlayNGRobust.overlay(one, other, operation);
        return result instanceof Polygonal ? result : FACTORY.buildGeometry(PolygonExtracter.getPolygons(result));
    }

    /** Charges the work of validating or overlaying polygons. JTS may test each of their rings against each other. */
    private static void charge(Geometry polygons, WorkBudget budget) {
        long rings = LinearComponentExtracter.getLines(polygons).size();
        budget.spend(STEPS_PER_OVERLAY + (long) STEPS_PER_POSITION * polygons.getNumPoints() + rings * rings);
        new NodingCost(budget, STEPS_PER_CROSSING).chargeAmong(NodingCost.chains(polygons));
    }
}
