package io.hereabouts.model.entity;

import io.hereabouts.model.cost.NodingCost;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.text.Decimals;
import java.util.Arrays;
import java.util.Optional;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateFilter;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.TopologyException;
import org.locationtech.jts.operation.valid.IsValidOp;
import org.locationtech.jts.operation.valid.TopologyValidationError;

/**
 * Validates and normalizes geometries. The same rules apply to imported entities and to geometries that clients send.
 * Geometries for which PostGIS and JTS give different answers are rejected, such as EMPTY geometries and lines without
 * length.
 */
public final class GeometryRules {

    /** The magnitude, in degrees, below which a coordinate is replaced by 0. It is about 0.1 nm. */
    private static final double EPSILON = 1e-15;

    /**
     * The maximum number of crossings of the antimeridian. Each crossing can add a part that an overlay has to build.
     */
    private static final int MAX_CUTS = 200;

    private GeometryRules() {}

    /**
     * Validates a geometry that a client has sent, and returns its canonical form. The result has no Z or M values, is
     * cut at the antimeridian as in an import, and is normalized so that equal geometries have equal WKT.
     *
     * @param sent the client's geometry, which this method modifies
     * @throws InvalidTopologyException if the geometry has an {@link #invalidity} at a known position
     * @throws IllegalArgumentException if the geometry has another {@link #problem}, or too high a {@link NodingCost}
     */
    public static Geometry canonical(Geometry sent) {
        sent.apply((CoordinateFilter) c -> c.setCoordinate(new CoordinateXY(snapToZero(c.x), snapToZero(c.y))));
        sent.geometryChanged();
        WorkBudget cuts = WorkBudget.UNLIMITED.limitedTo(
                MAX_CUTS, "geometry is too complex: it crosses the antimeridian more than " + MAX_CUTS + " times");
        try {
            Geometry geometry = cut(Antimeridian.snapped(sent), cuts);
            refuse(problemOfPositions(geometry));
            // The normalized form is checked, so that the outcome is the same when a stored geometry is read again.
            Geometry normalized = geometry.norm();
            NodingCost.requireCheapNoding(normalized);
            requireValidTopology(geometry);
            refuse(problemOfParts(geometry));
            return normalized;
        } catch (TopologyException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Cuts a geometry at the antimeridian if necessary. A collection is cut part by part. */
    private static Geometry cut(Geometry geometry, WorkBudget cuts) {
        if (geometry.getClass() == GeometryCollection.class) {
            Geometry[] parts = new Geometry[geometry.getNumGeometries()];
            Arrays.setAll(parts, i -> cut(geometry.getGeometryN(i), cuts));
            return geometry.getFactory().createGeometryCollection(parts);
        }
        if (!Antimeridian.isUncut(geometry)) {
            return geometry;
        }
        Geometry unrolled = Antimeridian.unrolled(geometry);
        cuts.spend(Antimeridian.crossings(unrolled));
        NodingCost.requireCheapNoding(unrolled);
        requireValidTopology(unrolled);
        return Antimeridian.cut(unrolled);
    }

    private static void refuse(Optional<String> problem) {
        if (problem.isPresent()) {
            throw new IllegalArgumentException(problem.get());
        }
    }

    /**
     * Replaces -0 and tiny values by 0. Otherwise -0 would give the same position a second text, and a tiny value would
     * have a very long text.
     */
    private static double snapToZero(double degrees) {
        return Math.abs(degrees) < EPSILON ? 0 : degrees;
    }

    /**
     * Checks that a geometry is not empty, has coordinates in range, is valid and has no EMPTY part.
     *
     * @return an error message, with the coordinate at fault if there is one; empty if the geometry is acceptable
     */
    public static Optional<String> problem(Geometry geometry) {
        return problemOfPositions(geometry).or(() -> invalidity(geometry)).or(() -> problemOfParts(geometry));
    }

    /** Checks only that a geometry is not empty and has coordinates in range. Returns an error message otherwise. */
    public static Optional<String> problemOfPositions(Geometry geometry) {
        if (geometry.isEmpty()) {
            return Optional.of("geometry is EMPTY");
        }
        for (Coordinate c : geometry.getCoordinates()) {
            if (!Double.isFinite(c.x) || !Double.isFinite(c.y)) {
                return Optional.of("coordinate " + c.x + " " + c.y + " is not finite");
            }
            if (Math.abs(c.x) > 180 || Math.abs(c.y) > 90) {
                return Optional.of("coordinate " + c.x + " " + c.y + " is outside lon -180..180, lat -90..90");
            }
        }
        return Optional.empty();
    }

    /**
     * Checks only the topology of a geometry, by the OGC rules. Coordinates may be outside the range of lon/lat.
     *
     * @return an error message with the coordinate at fault; empty if the geometry is valid
     */
    public static Optional<String> invalidity(Geometry geometry) {
        return Optional.ofNullable(new IsValidOp(geometry).getValidationError()).map(GeometryRules::describe);
    }

    private static void requireValidTopology(Geometry geometry) {
        TopologyValidationError error = new IsValidOp(geometry).getValidationError();
        if (error != null) {
            throw error.getCoordinate() == null
                    ? new IllegalArgumentException(describe(error))
                    : new InvalidTopologyException(describe(error), error.getCoordinate());
        }
    }

    private static String describe(TopologyValidationError error) {
        Coordinate at = error.getCoordinate();
        return error.getMessage() + (at == null ? "" : " at " + Decimals.rounded(at.x) + " " + Decimals.rounded(at.y));
    }

    /**
     * Returns an error message if the geometry has an EMPTY part at any depth. {@link IsValidOp} accepts such parts.
     */
    private static Optional<String> problemOfParts(Geometry geometry) {
        if (geometry.isEmpty()) {
            return Optional.of("geometry has an EMPTY part");
        }
        for (int i = 0; geometry instanceof GeometryCollection && i < geometry.getNumGeometries(); i++) {
            Optional<String> problem = problemOfParts(geometry.getGeometryN(i));
            if (problem.isPresent()) {
                return problem;
            }
        }
        return Optional.empty();
    }
}
