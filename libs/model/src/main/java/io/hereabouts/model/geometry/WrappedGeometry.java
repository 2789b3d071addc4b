package io.hereabouts.model.geometry;

import static io.hereabouts.model.geometry.MixedCollections.parts;
import static org.locationtech.jts.geom.Location.BOUNDARY;
import static org.locationtech.jts.geom.Location.EXTERIOR;
import static org.locationtech.jts.geom.Location.INTERIOR;

import io.hereabouts.model.cost.NodingCost;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.Antimeridian;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.locationtech.jts.geom.Dimension;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.IntersectionMatrix;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.geom.util.AffineTransformation;
import org.locationtech.jts.geom.util.LineStringExtracter;
import org.locationtech.jts.operation.overlayng.OverlayNG;
import org.locationtech.jts.operation.overlayng.OverlayNGRobust;

/**
 * Computes DE-9IM matrices for geometries that touch the antimeridian, treating 180° and -180° as the same meridian. A
 * cut there is not part of the boundary, and geometries on opposite sides of the map can meet. Not thread-safe.
 *
 * <p>The geometry is <em>continued</em> beyond ±180 with shifted copies of its parts. The continued geometry has the
 * correct interior, boundary and exterior within ±180, but false boundaries beyond, where the copies end. Two continued
 * geometries are therefore never compared with each other. Instead, each is compared with the interior and the boundary
 * of the other geometry within ±180. No position within ±180 is moved, so rounding cannot change a relation, and
 * latitude bands and polar caps need no special rule.
 *
 * <p>Creating an instance costs an overlay. A comparison costs four or more DE-9IM matrices.
 */
final class WrappedGeometry {

    private static final Envelope WORLD = new Envelope(-180, 180, -91, 91);
    private static final long STEPS_PER_UNITED_AREA = 20_000;

    private final Geometry geometry;
    private final Geometry continued;
    private final BoundedRelate prepared;
    /** The true boundary within ±180: the outlines of the polygons and the ends of the lines. May be empty. */
    private final List<Geometry> boundary = new ArrayList<>();

    /** Continues a valid geometry, whose longitudes are within ±180, across the antimeridian. */
    WrappedGeometry(Geometry geometry, WorkBudget budget) {
        this.geometry = geometry;
        GeometryFactory factory = geometry.getFactory();
        List<Geometry> parts = new ArrayList<>(parts(geometry)
                .filter(part -> part.getDimension() < Dimension.A)
                .flatMap(WrappedGeometry::withCopies)
                .toList());
        if (geometry.getDimension() == Dimension.A) {
            List<Geometry> areas = parts(geometry)
                    .filter(part -> part.getDimension() == Dimension.A)
                    .flatMap(WrappedGeometry::withCopies)
                    .toList();
            budget.spend(NodingCost.maxSteps(geometry.getNumPoints()) + STEPS_PER_UNITED_AREA * areas.size());
            NodingCost.requireCheapOverlay(factory.buildGeometry(areas));
            Geometry area = OverlayNGRobust.union(areas);
            parts(area).forEach(parts::add);
            boundary.add(LineStringExtracter.getGeometry(
                    OverlayNGRobust.overlay(area.getBoundary(), factory.toGeometry(WORLD), OverlayNG.INTERSECTION)));
        }
        continued = factory.buildGeometry(parts);
        prepared = new BoundedRelate(continued);
        Point[] ends = parts(geometry)
                .flatMap(part -> part instanceof LineString line
                        ? Stream.of(line.getStartPoint(), line.getEndPoint())
                        : Stream.empty())
                .filter(end -> prepared.matches(end, "***0*****", budget))
                .toArray(Point[]::new);
        if (ends.length > 0) {
            boundary.add(factory.createMultiPoint(ends));
        }
    }

    private static Stream<Geometry> withCopies(Geometry part) {
        return Stream.concat(
                Stream.of(part),
                Stream.of(-360, 360)
                        .map(turn -> AffineTransformation.translationInstance(turn, 0)
                                .transform(part))
                        .filter(copy -> WORLD.intersects(copy.getEnvelopeInternal())));
    }

    /** Returns the DE-9IM matrix, with this geometry in the rows and the other geometry in the columns. */
    IntersectionMatrix relate(WrappedGeometry other, WorkBudget budget) {
        IntersectionMatrix matrix = locateIn(other, budget);
        IntersectionMatrix reverse = other.locateIn(this, budget).transpose();
        int one = matrix.get(INTERIOR, INTERIOR);
        int another = reverse.get(INTERIOR, INTERIOR);
        matrix.add(reverse);
        if (Math.max(one, another) < Dimension.L) {
            // The two directions can disagree only about single points at ±180, where the other side of the map decides
            // whether a line ends.
            boolean meet = Math.min(one, another) == Dimension.P || interiorsMeetAtAntimeridian(other, budget);
            matrix.set(INTERIOR, INTERIOR, meet ? Dimension.P : Dimension.FALSE);
        }
        matrix.set(EXTERIOR, EXTERIOR, Dimension.A);
        return matrix;
    }

    /**
     * Returns a partial DE-9IM matrix. It has the row for this geometry's boundary, and the cells for this geometry's
     * interior against the other geometry's interior and exterior.
     */
    private IntersectionMatrix locateIn(WrappedGeometry other, WorkBudget budget) {
        IntersectionMatrix matrix = new IntersectionMatrix();
        IntersectionMatrix whole = MixedCollections.needsWorkaround(other.continued, geometry)
                ? MixedCollections.relate(other.continued, geometry, budget)
                : other.prepared.matrix(geometry, budget);
        matrix.set(INTERIOR, INTERIOR, whole.get(INTERIOR, INTERIOR));
        matrix.set(INTERIOR, EXTERIOR, whole.get(EXTERIOR, INTERIOR));
        for (Geometry part : boundary) {
            IntersectionMatrix found = other.prepared.matrix(part, budget);
            for (int location : new int[] {INTERIOR, BOUNDARY, EXTERIOR}) {
                matrix.setAtLeast(
                        BOUNDARY, location, Math.max(found.get(location, INTERIOR), found.get(location, BOUNDARY)));
            }
        }
        return matrix;
    }

    private boolean interiorsMeetAtAntimeridian(WrappedGeometry other, WorkBudget budget) {
        return Stream.of(geometry, other.geometry)
                .flatMap(each -> Arrays.stream(each.getCoordinates()))
                .filter(position -> Antimeridian.isReachedBy(new Envelope(position)))
                .map(geometry.getFactory()::createPoint)
                .anyMatch(point -> hasInInterior(point, budget) && other.hasInInterior(point, budget));
    }

    private boolean hasInInterior(Point point, WorkBudget budget) {
        return prepared.matches(point, "0********", budget);
    }
}
