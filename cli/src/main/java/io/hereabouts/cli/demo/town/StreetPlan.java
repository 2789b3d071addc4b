package io.hereabouts.cli.demo.town;

import io.hereabouts.cli.demo.town.Street.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.locationtech.jts.algorithm.MinimumDiameter;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.Polygon;
import org.locationtech.jts.math.Vector2D;
import org.locationtech.jts.operation.buffer.OffsetCurve;
import org.locationtech.jts.shape.CubicBezierCurve;
import org.locationtech.jts.simplify.DouglasPeuckerSimplifier;

/**
 * Lays out the town's river, its streets and the blocks between them.
 *
 * <p>Two primary roads cross at the center. A ring road surrounds the center, four roads lead outwards from the ring,
 * and a quay follows each bank of the river. Each area between these roads is then split recursively by new streets,
 * until its parts have the size of a block. A new street always begins on an older street, so all streets are
 * connected. The strip between the quays is never split, so only the primary roads and the ring cross the river.
 */
final class StreetPlan {

    /** The land use of a block. */
    enum Use {
        HOUSES,
        PARK,
        COUNTRYSIDE,
        RIVERSIDE
    }

    /** A street block. Its area extends to the center lines of the surrounding streets. */
    record Block(Polygon area, Use use) {
        Coordinate centre() {
            return area.getCentroid().getCoordinate();
        }
    }

    /** Half of the town's extent from west to east, in meters. */
    private static final double HALF_WIDTH = 1_500;

    private static final double HALF_HEIGHT = 1_080;
    private static final double METRES_FROM_RIVER_TO_QUAY = 62;
    private static final double MAX_PARK_SQUARE_METRES = 55_000;
    private static final double MAX_FIELD_SQUARE_METRES = 70_000;

    private static final List<String> STEMS = List.of("""
            Abbey Acorn Alder Anchor Ash Baker Barley Beacon Beech Bell Birch Brewery Brook Castle Cedar Chapel
            Cherry Chestnut Clover College Cooper Corn Crown Dove Elm Falcon Fern Ferry Forge Fountain Fox Garden
            Glover Granary Hawthorn Hazel Heather Heron Holly Ivy Juniper Lark Laurel Library Lime Linden Maple
            Mason Meadow Mill Oak Orchard Pine Poplar Potter Priory Raven Rope Rose Rowan Saddler Salt School Silver
            Spring Swan Tanner Theatre Tower Vine Walnut Weaver Well Willow Wren Yew""".split("\\s+"));

    final LineString limits;
    final LineString river;
    final Street highStreet;
    final Street bridgeStreet;
    final Street ring;
    final List<Street> radials = new ArrayList<>();
    final List<Street> streets = new ArrayList<>();
    final List<Block> blocks = new ArrayList<>();

    private final Random random;
    private final List<String> names = new ArrayList<>();
    private final List<Coordinate> parks;

    StreetPlan(Random random) {
        this.random = random;
        for (String suffix : List.of("Street", "Road", "Lane", "Way", "Row", "Walk")) {
            STEMS.forEach(stem -> names.add(stem + " " + suffix));
        }
        Collections.shuffle(names, random);
        limits = loop(1, 14);
        Polygon town = Plane.GEOMETRY.createPolygon(limits.getCoordinates());
        river = curve(45, -1_750, -60, -1_150, -330, -560, -190, 0, -300, 520, -170, 1_100, -400, 1_750, -330);
        highStreet =
                add("High Street", Kind.PRIMARY, town, curve(35, -1_750, 330, -800, 190, 0, 60, 800, 200, 1_750, 130));
        bridgeStreet = add(
                "Bridge Street", Kind.PRIMARY, town, curve(35, -220, 1_300, -60, 600, 20, 0, -30, -600, 130, -1_300));
        ring = add("Ring Road", Kind.SECONDARY, town, loop(0.53, 9));
        Geometry outskirts =
                town.difference(Plane.GEOMETRY.createPolygon(ring.line().getCoordinates()));
        radials.add(add("Coast Road", Kind.SECONDARY, outskirts, curve(30, 330, 280, 760, 640, 1_300, 950)));
        radials.add(add("Moor Road", Kind.SECONDARY, outskirts, curve(30, -350, 300, -720, 660, -1_250, 980)));
        radials.add(add("Quarry Road", Kind.SECONDARY, outskirts, curve(20, -300, -380, -600, -720, -1_000, -1_080)));
        radials.add(add("Station Road", Kind.SECONDARY, outskirts, curve(20, 300, -380, 560, -720, 950, -1_100)));
        add("North Quay", Kind.RESIDENTIAL, town, OffsetCurve.getCurve(river, METRES_FROM_RIVER_TO_QUAY));
        add("South Quay", Kind.RESIDENTIAL, town, OffsetCurve.getCurve(river, -METRES_FROM_RIVER_TO_QUAY));
        parks = List.of(near(-380, 330, 60), near(420, 700, 80), near(-250, -720, 60), near(1_000, -40, 60));

        List<LineString> outlines = Stream.concat(
                        Stream.of(limits), streets.stream().map(Street::line))
                .toList();
        for (Polygon area : Plane.faces(StreetNetwork.split(outlines))) {
            if (river.distance(area.getInteriorPoint()) < METRES_FROM_RIVER_TO_QUAY - 2) {
                blocks.add(new Block(area, Use.RIVERSIDE));
            } else {
                divide(area);
            }
        }
    }

    /** Returns a point's relative distance from the town center: 0 at the center, and about 1 at the town's limits. */
    static double remoteness(Coordinate at) {
        return StrictMath.hypot(at.x / HALF_WIDTH, at.y / HALF_HEIGHT);
    }

    /**
     * Returns a line across the middle of an area, at right angles to the area's longer side.
     *
     * @param shift moves the line off the middle, as a fraction of the longer side
     * @param turn rotates the line, in radians
     */
    static LineString crossing(Polygon area, double shift, double turn) {
        Coordinate[] box = MinimumDiameter.getMinimumRectangle(area).getCoordinates();
        Vector2D first = Vector2D.create(box[0], box[1]);
        Vector2D second = Vector2D.create(box[1], box[2]);
        Vector2D along = first.length() > second.length() ? first : second;
        Coordinate middle = along.multiply(shift).translate(area.getCentroid().getCoordinate());
        Vector2D across = along.rotateByQuarterCircle(1).rotate(turn).multiply(2);
        return Plane.line(across.negate().translate(middle), across.translate(middle));
    }

    private void divide(Polygon area) {
        double remoteness = remoteness(area.getCentroid().getCoordinate());
        double size = area.getArea();
        if (size < MAX_PARK_SQUARE_METRES && parks.stream().map(Plane::point).anyMatch(area::contains)) {
            blocks.add(new Block(area, Use.PARK));
        } else if (size < MAX_FIELD_SQUARE_METRES && area.isWithinDistance(limits, 1)) {
            blocks.add(new Block(area, Use.COUNTRYSIDE));
        } else if (size < (13_000 + 10_000 * remoteness) * random.nextDouble(0.8, 1.3) || !cut(area)) {
            blocks.add(new Block(area, area.isWithinDistance(limits, 1) ? Use.COUNTRYSIDE : Use.HOUSES));
        }
    }

    /**
     * Splits an area with a new street, and divides both parts further. Returns false, without a split, if the street
     * would not connect to another street.
     */
    private boolean cut(Polygon area) {
        LineString crossing = crossing(area, random.nextDouble(-0.1, 0.1), random.nextDouble(-0.07, 0.07));
        LineString line = longest(crossing.intersection(area));
        if (line.getStartPoint().isWithinDistance(limits, 1)
                && line.getEndPoint().isWithinDistance(limits, 1)) {
            return false;
        }
        streets.add(new Street(names.removeLast(), Kind.RESIDENTIAL, line));
        Plane.faces(StreetNetwork.split(List.of(area.getExteriorRing(), line))).forEach(this::divide);
        return true;
    }

    private Street add(String name, Kind kind, Geometry within, Geometry line) {
        Street street = new Street(name, kind, longest(line.intersection(within)));
        streets.add(street);
        return street;
    }

    static LineString longest(Geometry lines) {
        return Collections.max(Plane.parts(lines, LineString.class), Comparator.comparingDouble(Geometry::getLength));
    }

    /**
     * Returns a smooth line through points that are given as x, y, x, y and so on. Each coordinate is first moved at
     * random by up to {@code jitter} meters.
     */
    private LineString curve(double jitter, double... xy) {
        Coordinate[] points = new Coordinate[xy.length / 2];
        for (int i = 0; i < points.length; i++) {
            points[i] = near(xy[2 * i], xy[2 * i + 1], jitter);
        }
        return (LineString) smooth(Plane.line(points));
    }

    /** Returns an irregular closed line around the town center, at about the given {@link #remoteness}. */
    private LineString loop(double remoteness, int corners) {
        Coordinate[] points = new Coordinate[corners + 1];
        for (int i = 0; i < corners; i++) {
            double angle = 2 * Math.PI * i / corners;
            double scale = remoteness * random.nextDouble(0.93, 1.07);
            points[i] = new Coordinate(
                    scale * HALF_WIDTH * StrictMath.cos(angle), scale * HALF_HEIGHT * StrictMath.sin(angle));
        }
        points[corners] = points[0];
        return Plane.line(smooth(Plane.GEOMETRY.createPolygon(points)).getCoordinates());
    }

    private static Geometry smooth(Geometry corners) {
        return DouglasPeuckerSimplifier.simplify(CubicBezierCurve.bezierCurve(corners, 1), 1);
    }

    private Coordinate near(double x, double y, double jitter) {
        return new Coordinate(x + random.nextDouble(-jitter, jitter), y + random.nextDouble(-jitter, jitter));
    }
}
