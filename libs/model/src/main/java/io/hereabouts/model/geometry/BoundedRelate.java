package io.hereabouts.model.geometry;

import io.hereabouts.model.cost.NodingCost;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Dimension;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.IntersectionMatrix;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.Polygon;
import org.locationtech.jts.index.chain.MonotoneChain;
import org.locationtech.jts.index.hprtree.HPRtree;
import org.locationtech.jts.operation.relateng.RelateNG;
import org.locationtech.jts.operation.relateng.RelatePredicate;
import org.locationtech.jts.operation.relateng.TopologyPredicate;

/**
 * Compares one geometry with other geometries by JTS's {@link RelateNG}, and charges the work of each call beforehand.
 * Not thread-safe.
 *
 * <p>RelateNG cannot be interrupted. A call is therefore rejected with a {@link TooComplexException} unless its work is
 * in proportion to the positions of the two geometries. Even two simple geometries can exceed that limit: two combs
 * with n and m teeth cross n · m times.
 */
final class BoundedRelate {

    private static final String REFUSAL = "the geometries are too complex to compare: too many of their segments"
            + " cross or lie side by side; simplify them";

    private static final long BASE_STEPS = 20_000_000;
    private static final long STEPS_PER_POSITION = 2_000;

    /** The limit on the crossings in one call. RelateNG needs about 400 bytes for each crossing. */
    private static final long MAX_CROSSINGS = 100_000;

    // Below these sizes the worst case is charged, because counting would take longer than the call.
    private static final int FEW_POSITIONS = 64;
    private static final long FEW_SEGMENT_PAIRS = 100_000;

    private static final int STEPS_PER_LOCATED_POINT = 20;
    private static final int SEGMENTS_SCANNED_PER_STEP = 4;

    private final Geometry geometry;
    private final RelateNG prepared;
    private final long positions;
    private final long locatedPoints;
    private @Nullable HPRtree chains;

    BoundedRelate(Geometry geometry) {
        this.geometry = geometry;
        this.prepared = RelateNG.prepare(geometry);
        this.positions = geometry.getNumPoints();
        this.locatedPoints = locatedPoints(geometry);
    }

    Geometry geometry() {
        return geometry;
    }

    /** Returns whether the predicate holds with this geometry as its first argument and the other as its second. */
    boolean holds(Geometry other, TopologyPredicate predicate, WorkBudget budget) {
        charge(other, predicate.requireSelfNoding(), budget);
        return prepared.evaluate(other, predicate);
    }

    /**
     * Returns whether the DE-9IM matrix of this geometry and the other matches a pattern, such as {@code T*F**F***}.
     */
    boolean matches(Geometry other, String pattern, WorkBudget budget) {
        return holds(other, RelatePredicate.matches(pattern), budget);
    }

    /** Returns the DE-9IM matrix, with this geometry in the rows and the other geometry in the columns. */
    IntersectionMatrix matrix(Geometry other, WorkBudget budget) {
        charge(other, true, budget);
        return prepared.evaluate(other);
    }

    private void charge(Geometry other, boolean findsAllNodes, WorkBudget budget) {
        long otherPositions = other.getNumPoints();
        long otherPoints = locatedPoints(other);
        long allPositions = positions + otherPositions;
        long maxSteps = BASE_STEPS + STEPS_PER_POSITION * allPositions;
        WorkBudget call = budget.limitedTo(maxSteps, REFUSAL);

        // The parts of a collection may overlap, so RelateNG also locates the collection's own points and all nodes in
        // the collection.
        long own = isCollection(geometry) ? positions : 0;
        long others = isCollection(other) ? otherPositions : 0;
        long scanned = locatedPoints * (otherPositions + own) + otherPoints * (positions + others);
        call.spend(STEPS_PER_LOCATED_POINT * (locatedPoints + otherPoints) + scanned / SEGMENTS_SCANNED_PER_STEP);

        Envelope common = geometry.getEnvelopeInternal().intersection(other.getEnvelopeInternal());
        if (common.isNull() || Math.min(geometry.getDimension(), other.getDimension()) == Dimension.P) {
            return;
        }
        if (findsAllNodes && allPositions <= FEW_POSITIONS) {
            call.spend(allPositions * allPositions * allPositions);
        } else if (findsAllNodes) {
            call.spend(allPositions);
            List<MonotoneChain> noded = NodingCost.chains(other);
            noded.removeIf(chain -> !common.intersects(chain.getEnvelope()));
            chains().query(common, chain -> noded.add((MonotoneChain) chain));
            long nodes = new NodingCost(call, maxSteps / MAX_CROSSINGS).chargeAmong(noded);
            call.spend(nodes * (own + others));
        } else if (positions * otherPositions <= FEW_SEGMENT_PAIRS) {
            call.spend(positions * otherPositions);
        } else {
            NodingCost.chargeSearch(NodingCost.chains(other), chains(), call);
        }
    }

    private static boolean isCollection(Geometry geometry) {
        return geometry.getClass() == GeometryCollection.class;
    }

    /**
     * Counts the points that RelateNG locates in the other geometry, often without an index: each point, both ends of
     * each line, and one vertex of each ring.
     */
    private static long locatedPoints(Geometry geometry) {
        return switch (geometry) {
            case GeometryCollection _ ->
                MixedCollections.parts(geometry)
                        .mapToLong(BoundedRelate::locatedPoints)
                        .sum();
            case Polygon polygon -> 1L + polygon.getNumInteriorRing();
            case LineString _ -> 2;
            default -> 1;
        };
    }

    private HPRtree chains() {
        if (chains == null) {
            chains = NodingCost.index(NodingCost.chains(geometry));
        }
        return chains;
    }
}
