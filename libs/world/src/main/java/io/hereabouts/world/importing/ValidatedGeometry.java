package io.hereabouts.world.importing;

import io.hereabouts.model.cost.NodingCost;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.entity.Antimeridian;
import io.hereabouts.model.entity.GeometryRules;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.TopologyException;
import org.locationtech.jts.geom.util.GeometryFixer;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKBReader;
import org.locationtech.jts.io.WKBWriter;

/**
 * A geometry that is ready to be imported. It has no Z or M values, is not a GeometryCollection, is cut at the
 * antimeridian, and is valid according to {@link GeometryRules}.
 *
 * @param repaired a description of the defect if the geometry was repaired, or else null
 */
public record ValidatedGeometry(Geometry geometry, @Nullable String repaired) {

    /** Validation copies a geometry twice, and a point of a MULTIPOINT takes forty times its size in WKT. */
    private static final int MAX_UPLOADED_POSITIONS = 500_000;

    /** Thrown if a geometry has an invalid topology, and the caller has not asked for a repair. */
    static final class NotRepairedException extends IllegalArgumentException {

        private static final long serialVersionUID = 1L;

        NotRepairedException(String problem) {
            super(problem);
        }
    }

    /**
     * Normalizes and validates a geometry, without a limit on the work that this takes.
     *
     * @param repair true to repair an invalid geometry with {@link GeometryFixer} where possible
     * @throws IllegalArgumentException if the geometry is invalid and is not repaired; the message describes the defect
     */
    public static ValidatedGeometry of(Geometry raw, boolean repair) {
        Geometry flat = Antimeridian.snapped(withoutHeights(raw));
        refuseCollections(flat);
        try {
            return cut(flat, repair);
        } catch (TopologyException e) {
            throw new IllegalArgumentException("geometry cannot be cut or repaired: " + e.getMessage(), e);
        }
    }

    /**
     * Normalizes and validates a geometry that was received over the network, with a limit on the work that this takes.
     * Never repairs the geometry.
     *
     * @throws IllegalArgumentException if the geometry is invalid or too complex; the message describes the defect
     */
    public static ValidatedGeometry ofSent(Geometry raw) {
        refuseCollections(raw);
        // Only the checks of canonical() are needed. Its result is discarded, because an entity keeps the order of its
        // positions.
        GeometryRules.canonical(raw.copy());
        return of(raw, false);
    }

    /**
     * Validates a geometry like {@link #ofSent(Geometry)}. If {@code repair} is true, an invalid geometry is repaired,
     * provided that the repair also stays within the work limit.
     */
    static ValidatedGeometry ofSent(Geometry raw, boolean repair) {
        if (raw.getNumPoints() > MAX_UPLOADED_POSITIONS) {
            throw new TooComplexException(
                    "geometry is too complex: it has more than " + MAX_UPLOADED_POSITIONS + " positions");
        }
        try {
            return ofSent(raw);
        } catch (IllegalArgumentException e) {
            if (!repair || e instanceof TooComplexException) {
                throw e;
            }
            NodingCost.requireCheapOverlay(raw);
            return of(raw, true);
        }
    }

    private static ValidatedGeometry cut(Geometry flat, boolean repair) {
        if (!Antimeridian.isUncut(flat)) {
            return validated(flat, null, repair);
        }
        Geometry unrolled = Antimeridian.unrolled(flat);
        String problem = GeometryRules.invalidity(unrolled).orElse(null);
        if (problem != null && !repair) {
            throw new NotRepairedException(problem);
        }
        return validated(Antimeridian.cut(problem == null ? unrolled : fixed(unrolled, problem)), problem, repair);
    }

    private static ValidatedGeometry validated(Geometry geometry, @Nullable String repaired, boolean repair) {
        Optional<String> problem = GeometryRules.problem(geometry);
        if (problem.isEmpty()) {
            return new ValidatedGeometry(geometry, repaired);
        }
        Optional<String> invalidity = GeometryRules.invalidity(geometry);
        if (!repair && problem.equals(invalidity)) {
            throw new NotRepairedException(problem.get());
        }
        if (!repair || invalidity.isEmpty()) {
            throw new IllegalArgumentException(problem.get());
        }
        Geometry fixed = fixed(geometry, problem.get());
        Optional<String> still = GeometryRules.problem(fixed);
        if (still.isPresent()) {
            throw new IllegalArgumentException(still.get());
        }
        // A repair can shorten an edge that spanned all longitudes. Cut again, so that the rest of that edge is not
        // mistaken for a crossing of the antimeridian.
        return new ValidatedGeometry(Antimeridian.isUncut(fixed) ? Antimeridian.cut(fixed) : fixed, problem.get());
    }

    private static Geometry fixed(Geometry geometry, String problem) {
        Geometry fixed = GeometryFixer.fix(geometry);
        if (fixed.isEmpty() || fixed.getDimension() < geometry.getDimension()) {
            throw new IllegalArgumentException(problem + "; it cannot be repaired: nothing would be left of it");
        }
        return fixed;
    }

    private static void refuseCollections(Geometry geometry) {
        if (geometry.getClass() == GeometryCollection.class && !geometry.isEmpty()) {
            throw new IllegalArgumentException("geometry is a GEOMETRYCOLLECTION of " + geometry.getNumGeometries()
                    + " parts, expected a point, line or area, or several of one kind");
        }
    }

    private static Geometry withoutHeights(Geometry raw) {
        Coordinate first = raw.getCoordinate();
        if (first == null || (Double.isNaN(first.getZ()) && Double.isNaN(first.getM()))) {
            return raw;
        }
        try {
            return new WKBReader(raw.getFactory()).read(new WKBWriter(2).write(raw));
        } catch (ParseException e) {
            throw new IllegalStateException("JTS cannot read what it wrote", e);
        }
    }
}
