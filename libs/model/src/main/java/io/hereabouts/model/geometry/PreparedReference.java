package io.hereabouts.model.geometry;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.Antimeridian;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Relation;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Dimension;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.IntersectionMatrix;
import org.locationtech.jts.geom.Location;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.geom.Polygonal;
import org.locationtech.jts.operation.relateng.RelatePredicate;
import org.locationtech.jts.operation.relateng.TopologyPredicate;

/**
 * A reference geometry that is prepared for comparison with many candidates. Its indexes are built on first use. Not
 * thread-safe.
 *
 * <p>Relations read <em>candidate RELATION reference</em>. Topology is planar in lon/lat, with 180° and -180° as the
 * same meridian, and distances are geodesic. A comparison throws a {@link TooComplexException} before it would exceed
 * its budget.
 */
public final class PreparedReference {

    /** The relations that hold for a candidate that lies entirely in the interior of a polygon. */
    private static final Set<Relation> HOLD_INSIDE = Set.of(Relation.INTERSECTS, Relation.WITHIN, Relation.COVERED_BY);

    private static final int STEPS_PER_RELATION = 30;

    private final Geometry geometry;
    private final boolean atAntimeridian;
    private @Nullable BoundedRelate topology;
    private @Nullable BoundaryIndex boundary;
    private @Nullable GeodesicProximity proximity;
    private @Nullable WrappedGeometry wrapped;

    public PreparedReference(Geometry geometry) {
        this.geometry = geometry;
        this.atAntimeridian = isAtAntimeridian(geometry);
    }

    /** Returns whether the condition holds between the candidate and this reference. */
    public boolean satisfies(Geometry candidate, Condition condition, WorkBudget budget) {
        return condition.accept(new Condition.Visitor<>() {
            @Override
            public Boolean related(Condition.Related related) {
                return isRelated(candidate, related, budget);
            }

            @Override
            public Boolean and(Condition.And and) {
                for (Condition part : and.all()) {
                    if (!part.accept(this)) {
                        return false;
                    }
                }
                return true;
            }

            @Override
            public Boolean or(Condition.Or or) {
                for (Condition part : or.any()) {
                    if (part.accept(this)) {
                        return true;
                    }
                }
                return false;
            }

            @Override
            public Boolean not(Condition.Not not) {
                return !not.negated().accept(this);
            }
        });
    }

    /**
     * Returns whether the condition may evaluate to {@code value} somewhere within {@code metres} of a point. The
     * result false is certain, but true may be a false positive.
     */
    boolean mayBe(boolean value, Condition condition, Geometry point, double metres, WorkBudget budget) {
        Predicate<Condition> test = part -> mayBe(value, part, point, metres, budget);
        return switch (condition) {
            case Condition.Not not -> mayBe(!value, not.negated(), point, metres, budget);
            case Condition.Related related ->
                isRelated(point, related, budget) == value || mayChange(!value, related, point, metres, budget);
            case Condition.And(var all) ->
                value ? all.stream().allMatch(test) : all.stream().anyMatch(test);
            case Condition.Or(var any) ->
                value ? any.stream().anyMatch(test) : any.stream().allMatch(test);
        };
    }

    /**
     * Returns whether the result of a relation may change if the point moves by at most {@code metres}. The result
     * changes only at the reference's outline or, for {@code dwithin}, at the relation's distance outside the outline.
     *
     * @param holds the result of the relation at the point
     */
    private boolean mayChange(
            boolean holds, Condition.Related related, Geometry point, double metres, WorkBudget budget) {
        double distance = related.distance();
        if (!holds || distance == 0) {
            return isOutlineWithin(point, distance + metres, budget);
        }
        return isRelated(point, Relation.INTERSECTS, budget)
                ? metres > distance && isOutlineWithin(point, metres - distance, budget)
                : metres > distance || !isOutlineWithin(point, distance - metres, budget);
    }

    /** Returns whether a point is at most {@code metres} from the reference's outline: its points, lines and rings. */
    public boolean isOutlineWithin(Geometry point, double metres, WorkBudget budget) {
        return proximity().isWithin(point, metres, budget);
    }

    private boolean isRelated(Geometry candidate, Condition.Related related, WorkBudget budget) {
        budget.spend(STEPS_PER_RELATION);
        if (candidate.isEmpty() || geometry.isEmpty()) {
            // An EMPTY geometry is treated as infinitely far from every geometry.
            Locality locality = Locality.of(related);
            return locality.bounded() && locality.elsewhere();
        }
        return switch (related.relation()) {
            case RELATE -> matches(candidate, String.valueOf(related.pattern()), budget);
            case DWITHIN -> isWithin(candidate, related.distance(), budget);
            default -> isRelated(candidate, related.relation(), budget);
        };
    }

    private boolean isWithin(Geometry candidate, double metres, WorkBudget budget) {
        // A point meets points and lines only at the distance 0, and any distance far above the tolerance includes
        // that.
        boolean needsTopology = !(candidate instanceof Point) || geometry.getDimension() == Dimension.A || metres < 1;
        return (needsTopology && isRelated(candidate, Relation.INTERSECTS, budget))
                || proximity().isWithin(candidate, metres, budget);
    }

    private boolean matches(Geometry candidate, String pattern, WorkBudget budget) {
        // A cut at the antimeridian adds a false boundary. If the pattern tests a boundary against an exterior, that
        // false boundary matters even if the other geometry is far away.
        boolean wraps = PatternMatch.asksForBoundaryOutside(pattern)
                ? atAntimeridian || isAtAntimeridian(candidate)
                : atAntimeridian && isAtAntimeridian(candidate);
        if (wraps) {
            return wrappedMatrix(candidate, budget).matches(pattern);
        }
        return MixedCollections.needsWorkaround(candidate, geometry)
                ? MixedCollections.relate(candidate, geometry, budget).matches(pattern)
                : PatternMatch.of(topology(), candidate, transposed(pattern), budget);
    }

    private boolean isRelated(Geometry candidate, Relation relation, WorkBudget budget) {
        if (atAntimeridian && isAtAntimeridian(candidate)) {
            return holds(relation, wrappedMatrix(candidate, budget), candidate.getDimension(), geometry.getDimension());
        }
        if (MixedCollections.needsWorkaround(candidate, geometry)) {
            return holds(relation, MixedCollections.relate(candidate, geometry, budget), Dimension.A, Dimension.A);
        }
        if (geometry instanceof Polygonal) {
            int location = boundary().locate(candidate, budget);
            if (location == Location.INTERIOR) {
                return HOLD_INSIDE.contains(relation);
            }
            if (location == Location.EXTERIOR) {
                return relation == Relation.DISJOINT;
            }
        }
        return topology().holds(candidate, predicate(relation), budget);
    }

    /**
     * Returns the JTS predicate for a relation. JTS evaluates <em>reference RELATION candidate</em>, so asymmetric
     * relations are reversed: {@code within} becomes {@code contains}.
     */
    private static TopologyPredicate predicate(Relation relation) {
        return switch (relation) {
            case EQUALS -> RelatePredicate.equalsTopo();
            case DISJOINT -> RelatePredicate.disjoint();
            case INTERSECTS -> RelatePredicate.intersects();
            case TOUCHES -> RelatePredicate.touches();
            case CROSSES -> RelatePredicate.crosses();
            case OVERLAPS -> RelatePredicate.overlaps();
            case WITHIN -> RelatePredicate.contains();
            case CONTAINS -> RelatePredicate.within();
            case COVERED_BY -> RelatePredicate.covers();
            case COVERS -> RelatePredicate.coveredBy();
            case DWITHIN, RELATE -> throw new IllegalArgumentException(relation + " is not a predicate");
        };
    }

    private static boolean holds(Relation relation, IntersectionMatrix matrix, int candidate, int reference) {
        return switch (relation) {
            case EQUALS -> matrix.isEquals(candidate, reference);
            case DISJOINT -> matrix.isDisjoint();
            case INTERSECTS -> matrix.isIntersects();
            case TOUCHES -> matrix.isTouches(candidate, reference);
            case CROSSES -> matrix.isCrosses(candidate, reference);
            case OVERLAPS -> matrix.isOverlaps(candidate, reference);
            case WITHIN -> matrix.isWithin();
            case CONTAINS -> matrix.isContains();
            case COVERED_BY -> matrix.isCoveredBy();
            case COVERS -> matrix.isCovers();
            case DWITHIN, RELATE -> throw new IllegalArgumentException(relation + " is not a predicate");
        };
    }

    private static boolean isAtAntimeridian(Geometry geometry) {
        return Antimeridian.isReachedBy(geometry.getEnvelopeInternal());
    }

    private IntersectionMatrix wrappedMatrix(Geometry candidate, WorkBudget budget) {
        if (wrapped == null) {
            wrapped = new WrappedGeometry(geometry, budget);
        }
        return new WrappedGeometry(candidate, budget).relate(wrapped, budget);
    }

    private static String transposed(String pattern) {
        StringBuilder out = new StringBuilder(9);
        for (int column = 0; column < 3; column++) {
            for (int row = 0; row < 3; row++) {
                out.append(pattern.charAt(3 * row + column));
            }
        }
        return out.toString();
    }

    private BoundaryIndex boundary() {
        if (boundary == null) {
            boundary = new BoundaryIndex(geometry);
        }
        return boundary;
    }

    private BoundedRelate topology() {
        if (topology == null) {
            topology = new BoundedRelate(geometry);
        }
        return topology;
    }

    private GeodesicProximity proximity() {
        if (proximity == null) {
            proximity = new GeodesicProximity(geometry);
        }
        return proximity;
    }
}
