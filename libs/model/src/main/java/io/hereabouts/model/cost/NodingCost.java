package io.hereabouts.model.cost;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.locationtech.jts.algorithm.LineIntersector;
import org.locationtech.jts.algorithm.RobustLineIntersector;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateArrays;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.util.LinearComponentExtracter;
import org.locationtech.jts.index.chain.MonotoneChain;
import org.locationtech.jts.index.chain.MonotoneChainBuilder;
import org.locationtech.jts.index.chain.MonotoneChainOverlapAction;
import org.locationtech.jts.index.hprtree.HPRtree;

/**
 * Counts the work of noding, which is the search for all intersections of line segments, so that an expensive geometry
 * can be rejected before JTS processes it.
 *
 * <p>JTS nodes geometries to validate, overlay and relate them. Noding is nearly linear for real data, but n segments
 * can cross n² / 2 times, and k segments through one point take k³ steps. This class visits the same pairs of segments
 * as JTS, and stops as soon as a {@link WorkBudget} is exceeded. An instance counts one operation, on one thread.
 */
public final class NodingCost {

    /** The error message for a single geometry that exceeds its budget. */
    private static final String TANGLED =
            "geometry is too complex: too many of its segments cross or lie side by side; simplify it";

    // These constants make up the budget of one geometry. A real district border uses less than 1 % of its budget.
    private static final long BASE_STEPS = 30_000;
    private static final long STEPS_PER_POSITION = 200;
    private static final long EXTRA_STEPS_PER_POSITION = 2_000;
    private static final long MAX_EXTRA_STEPS = 3_000_000;

    /** The number of positions up to which a geometry cannot exceed its budget, and is therefore not checked. */
    private static final int FEW_POSITIONS = 12;

    private static final int CHAIN_PAIR_STEPS = 5;
    private static final int SEGMENT_PAIR_STEPS = 10;
    private static final int INTERSECTION_STEPS = 200;
    private static final int STEPS_PER_SEGMENT_AT_NODE = 10;

    /**
     * The extra charge for each crossing in an overlay. An overlay builds rings from the intersections, and repeats its
     * work if rounding makes it fail.
     */
    private static final int OVERLAY_CROSSING_STEPS = 5_000;

    private final WorkBudget budget;
    private final long crossingSteps;
    private final LineIntersector intersector = new RobustLineIntersector();
    private final Map<Coordinate, Integer> pairsByNode = new HashMap<>();

    /**
     * Creates a counter for one operation, which charges all work to the given budget.
     *
     * @param crossingSteps the extra charge for two segments that cross in their interiors
     */
    public NodingCost(WorkBudget budget, long crossingSteps) {
        this.budget = budget;
        this.crossingSteps = crossingSteps;
    }

    /**
     * Checks that JTS can validate and relate a geometry with work in proportion to the number of its positions.
     *
     * @param geometry any geometry, valid or not
     * @throws TooComplexException if the work would exceed {@link #maxSteps}
     */
    public static void requireCheapNoding(Geometry geometry) {
        require(geometry, 0);
    }

    /**
     * Checks that JTS can overlay the parts of a geometry with each other, as in a union, with work in proportion to
     * the number of positions. Crossings cost more here than in {@link #requireCheapNoding}.
     *
     * @throws TooComplexException if the overlay would take too much work
     */
    public static void requireCheapOverlay(Geometry geometry) {
        require(geometry, OVERLAY_CROSSING_STEPS);
    }

    /**
     * Returns the budget, in steps, that {@link #requireCheapNoding} allows a geometry with this number of positions.
     */
    public static long maxSteps(int positions) {
        return BASE_STEPS
                + STEPS_PER_POSITION * positions
                + Math.min(EXTRA_STEPS_PER_POSITION * positions, MAX_EXTRA_STEPS);
    }

    private static void require(Geometry geometry, long crossingSteps) {
        int positions = geometry.getNumPoints();
        if (positions > FEW_POSITIONS) {
            long steps = maxSteps(positions) + Math.min(positions, 100) * crossingSteps;
            new NodingCost(WorkBudget.UNLIMITED.limitedTo(steps, TANGLED), crossingSteps).chargeAmong(chains(geometry));
        }
    }

    /**
     * Splits the lines and rings of a geometry into monotone chains: runs of segments that all point into the same
     * quadrant. The caller may modify the returned list.
     */
    @SuppressWarnings("unchecked")
    public static List<MonotoneChain> chains(Geometry geometry) {
        List<MonotoneChain> chains = new ArrayList<>();
        for (LineString line : (List<LineString>) LinearComponentExtracter.getLines(geometry)) {
            Coordinate[] positions = CoordinateArrays.removeRepeatedPoints(line.getCoordinates());
            if (positions.length > 1) {
                chains.addAll(MonotoneChainBuilder.getChains(positions, positions));
            }
        }
        return chains;
    }

    /** Returns an R-tree of the chains, indexed by their bounding boxes. */
    public static HPRtree index(List<MonotoneChain> chains) {
        HPRtree index = new HPRtree();
        chains.forEach(chain -> index.insert(chain.getEnvelope(), chain));
        return index;
    }

    /**
     * Charges the work of finding all intersections among the given chains.
     *
     * @param chains results of {@link #chains}; this method overwrites their ids
     * @return the number of distinct points at which segments intersect
     * @throws TooComplexException if the budget is exceeded
     */
    public int chargeAmong(List<MonotoneChain> chains) {
        for (int i = 0; i < chains.size(); i++) {
            chains.get(i).setId(i);
        }
        MonotoneChainOverlapAction intersect = new MonotoneChainOverlapAction() {
            @Override
            public void overlap(MonotoneChain a, int i, MonotoneChain b, int j) {
                chargePair((Coordinate[]) a.getContext(), i, (Coordinate[]) b.getContext(), j);
            }
        };
        HPRtree index = index(chains);
        for (MonotoneChain chain : chains) {
            index.query(chain.getEnvelope(), item -> {
                MonotoneChain other = (MonotoneChain) item;
                if (other.getId() > chain.getId()) {
                    budget.spend(CHAIN_PAIR_STEPS);
                    chain.computeOverlaps(other, intersect);
                }
            });
        }
        return pairsByNode.size();
    }

    /**
     * Charges the work of searching for the first intersection between two sets of chains.
     *
     * @param others the second set of chains, as {@link #index} returns it
     * @throws TooComplexException if the budget is exceeded
     */
    public static void chargeSearch(List<MonotoneChain> chains, HPRtree others, WorkBudget budget) {
        MonotoneChainOverlapAction count = new MonotoneChainOverlapAction() {
            @Override
            public void overlap(MonotoneChain a, int i, MonotoneChain b, int j) {
                budget.spend(SEGMENT_PAIR_STEPS);
            }
        };
        for (MonotoneChain chain : chains) {
            others.query(chain.getEnvelope(), other -> {
                budget.spend(CHAIN_PAIR_STEPS);
                chain.computeOverlaps((MonotoneChain) other, count);
            });
        }
    }

    @SuppressWarnings("ReferenceEquality") // the same line
    private void chargePair(Coordinate[] a, int i, Coordinate[] b, int j) {
        budget.spend(SEGMENT_PAIR_STEPS);
        if (a == b && Math.abs(i - j) == 1) {
            // Consecutive segments of a line always meet, so their common vertex is not counted as an intersection.
            return;
        }
        intersector.computeIntersection(a[i], a[i + 1], b[j], b[j + 1]);
        for (int k = 0; k < intersector.getIntersectionNum(); k++) {
            Coordinate node = intersector.getIntersection(k);
            if (intersector.isProper() || !(isStartOfNext(node, a, i) || isStartOfNext(node, b, j))) {
                long segmentsAtNode = (long) Math.sqrt(2.0 * pairsByNode.merge(node, 1, Integer::sum));
                budget.spend(INTERSECTION_STEPS
                        + STEPS_PER_SEGMENT_AT_NODE * segmentsAtNode
                        + (intersector.isProper() ? crossingSteps : 0));
            }
        }
    }

    /**
     * Returns whether the node is the vertex at which the next segment of the line starts. Such a node is counted only
     * for that next segment, so that it is not counted twice.
     */
    private static boolean isStartOfNext(Coordinate node, Coordinate[] line, int segment) {
        return segment + 2 < line.length && node.equals2D(line[segment + 1]);
    }
}
