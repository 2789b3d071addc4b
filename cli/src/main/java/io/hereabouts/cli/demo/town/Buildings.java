package io.hereabouts.cli.demo.town;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.locationtech.jts.algorithm.Orientation;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Polygon;
import org.locationtech.jts.geom.prep.PreparedGeometry;
import org.locationtech.jts.geom.prep.PreparedGeometryFactory;
import org.locationtech.jts.math.Vector2D;
import org.locationtech.jts.simplify.DouglasPeuckerSimplifier;

/**
 * Generates the buildings along the sides of a street block: terraced rows near the town center, and detached houses
 * further out.
 */
final class Buildings {

    /** The minimum distance between a building and the center line of a street. */
    private static final double CLEARANCE_METRES = 8;

    private static final double SETBACK_METRES = 11;

    private Buildings() {}

    static List<Polygon> in(Polygon block, Random random) {
        boolean detached = StreetPlan.remoteness(block.getCentroid().getCoordinate()) > random.nextDouble(0.45, 0.7);
        double frontage = detached ? 31 : 34;
        double maxDepth = detached ? 16 : 23;
        PreparedGeometry plot = PreparedGeometryFactory.prepare(Plane.buffer(block, -CLEARANCE_METRES));
        List<Polygon> buildings = new ArrayList<>();
        for (Polygon fronts : Plane.parts(Plane.buffer(block, -SETBACK_METRES), Polygon.class)) {
            Coordinate[] corners = DouglasPeuckerSimplifier.simplify(fronts.getExteriorRing(), 2.5)
                    .getCoordinates();
            int towardsInside = corners.length > 3 && Orientation.isCCW(corners) ? 1 : -1;
            for (int i = 1; i < corners.length; i++) {
                Vector2D side = Vector2D.create(corners[i - 1], corners[i]);
                Vector2D along = side.normalize();
                Vector2D inwards = along.rotateByQuarterCircle(towardsInside);
                // One building depth is left free, because a building of the adjacent side occupies the corner.
                double length = side.length() - maxDepth - 1;
                long lots = Math.round(length / frontage);
                for (int lot = 0; lot < lots; lot++) {
                    double width = length / lots * (detached ? random.nextDouble(0.5, 0.7) : 0.96);
                    Polygon building = rectangle(
                            along.multiply(-lot * length / lots - 1).translate(corners[i]),
                            along.multiply(-width),
                            inwards.multiply(maxDepth * random.nextDouble(0.7, 1)));
                    if (plot.containsProperly(building) && buildings.stream().noneMatch(building::intersects)) {
                        buildings.add(building);
                    }
                }
            }
        }
        return buildings;
    }

    private static Polygon rectangle(Coordinate corner, Vector2D width, Vector2D depth) {
        return Plane.GEOMETRY.createPolygon(new Coordinate[] {
            corner, width.translate(corner), width.add(depth).translate(corner), depth.translate(corner), corner.copy()
        });
    }
}
