package io.hereabouts.resolver.importing;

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
 * A geometry as an import accepts it: without Z and M, not a collection, cut at the antimeridian, and valid by
 * {@link GeometryRules}.
 *
 * @param repaired what was wrong with it, or null if nothing was
 */
public record ValidatedGeometry(Geometry geometry, @Nullable String repaired) {

    /**
     * @param repair repair what {@link GeometryFixer} can repair
     * @throws IllegalArgumentException saying what is wrong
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
     * Validates a geometry that has come over the network, and bounds the work of doing so. Nothing is repaired.
     *
     * @throws IllegalArgumentException saying what is wrong
     */
    public static ValidatedGeometry ofSent(Geometry raw) {
        refuseCollections(raw);
        // only for its checks: an entity keeps the order of its positions
        GeometryRules.canonical(raw.copy());
        return of(raw, false);
    }

    /** As {@link #ofSent(Geometry)}, but with {@code repair} it repairs a geometry if that takes bounded work too. */
    static ValidatedGeometry ofSent(Geometry raw, boolean repair) {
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
            throw new IllegalArgumentException(problem);
        }
        return validated(Antimeridian.cut(problem == null ? unrolled : fixed(unrolled, problem)), problem, repair);
    }

    private static ValidatedGeometry validated(Geometry geometry, @Nullable String repaired, boolean repair) {
        Optional<String> problem = GeometryRules.problem(geometry);
        if (problem.isEmpty()) {
            return new ValidatedGeometry(geometry, repaired);
        }
        if (!repair || GeometryRules.invalidity(geometry).isEmpty()) {
            throw new IllegalArgumentException(problem.get());
        }
        Geometry fixed = fixed(geometry, problem.get());
        Optional<String> still = GeometryRules.problem(fixed);
        if (still.isPresent()) {
            throw new IllegalArgumentException(still.get());
        }
        // what is left of a side round the world must not be read as going the short way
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
