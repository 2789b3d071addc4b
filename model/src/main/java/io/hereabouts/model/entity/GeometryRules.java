package io.hereabouts.model.entity;

import io.hereabouts.model.cost.NodingCost;
import io.hereabouts.model.cost.WorkBudget;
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
 * Decides which geometries are accepted, from an import as well as from a descriptor that has a geometry of its own.
 * Refuses those for which PostGIS and JTS give different answers, such as EMPTY ones and lines without length.
 */
public final class GeometryRules {

    /** Degrees that are taken for 0: about a tenth of a nanometre. */
    private static final double EPSILON = 1e-15;

    /** Each crossing of the antimeridian can add a part, which an overlay has to build. */
    private static final int MAX_CUTS = 200;

    private GeometryRules() {}

    /**
     * A geometry that a client has sent, without Z and M, cut at the antimeridian as an import does, and normalized, so
     * that equal ones have equal text.
     *
     * @param sent is changed
     * @throws IllegalArgumentException with its {@link #problem}, or if its {@link NodingCost} is too high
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
            refuse(problem(geometry));
            return normalized;
        } catch (TopologyException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** A collection part by part. */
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
        refuse(invalidity(unrolled));
        return Antimeridian.cut(unrolled);
    }

    private static void refuse(Optional<String> problem) {
        if (problem.isPresent()) {
            throw new IllegalArgumentException(problem.get());
        }
    }

    /** -0 is the same place with another text, and what is next to nothing has a very long text. */
    private static double snapToZero(double degrees) {
        return Math.abs(degrees) < EPSILON ? 0 : degrees;
    }

    /** What is wrong with the geometry, in words that name the place, or empty. */
    public static Optional<String> problem(Geometry geometry) {
        return problemOfPositions(geometry).or(() -> invalidity(geometry)).or(() -> problemOfParts(geometry));
    }

    private static Optional<String> problemOfPositions(Geometry geometry) {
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

    /** What is wrong with the topology alone, wherever the geometry lies, or empty. */
    public static Optional<String> invalidity(Geometry geometry) {
        TopologyValidationError error = new IsValidOp(geometry).getValidationError();
        if (error == null) {
            return Optional.empty();
        }
        Coordinate at = error.getCoordinate();
        return Optional.of(error.getMessage() + (at == null ? "" : " at " + at.x + " " + at.y));
    }

    /** Finds EMPTY parts, however deep they are nested: {@link IsValidOp} lets them through. */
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
