package io.hereabouts.resolver.world;

import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Relation;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.Location;
import org.locationtech.jts.geom.Polygonal;
import org.locationtech.jts.operation.relateng.RelateNG;
import org.locationtech.jts.operation.relateng.RelatePredicate;
import org.locationtech.jts.operation.relateng.TopologyPredicate;

/**
 * One reference, made ready to be compared with many candidates. Relations read <em>candidate RELATION reference</em>;
 * topology is planar in lon/lat, metres are geodesic. Not thread-safe.
 */
final class PreparedReference {

    /** Relations that a candidate has to an area if it is in its interior, all of it. */
    private static final Set<Relation> HOLD_INSIDE = Set.of(Relation.INTERSECTS, Relation.WITHIN, Relation.COVERED_BY);

    private final Geometry geometry;
    private @Nullable RelateNG topology;
    private @Nullable BoundaryIndex boundary;
    private @Nullable GeodesicProximity proximity;

    PreparedReference(Geometry geometry) {
        this.geometry = geometry;
    }

    /** True if the condition holds for this candidate and the reference. */
    boolean satisfies(Geometry candidate, Condition condition) {
        return condition.accept(new Condition.Visitor<>() {
            @Override
            public Boolean related(Condition.Related related) {
                return isRelated(candidate, related);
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

    private boolean isRelated(Geometry candidate, Condition.Related related) {
        return switch (related.relation()) {
            case RELATE ->
                PatternMatch.of(geometry, topology(), candidate, transposed(String.valueOf(related.pattern())));
            case DWITHIN ->
                isRelated(candidate, Relation.INTERSECTS) || proximity().isWithin(candidate, related.distance());
            default -> isRelated(candidate, related.relation());
        };
    }

    private boolean isRelated(Geometry candidate, Relation relation) {
        if (geometry instanceof Polygonal) {
            int location = boundary().locate(candidate);
            if (location == Location.INTERIOR) {
                return HOLD_INSIDE.contains(relation);
            }
            if (location == Location.EXTERIOR) {
                return relation == Relation.DISJOINT;
            }
        }
        return topology().evaluate(candidate, predicate(relation));
    }

    /** What JTS is asked from the reference's side, so relations that are not symmetric are turned round. */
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
            case DWITHIN, RELATE -> throw new IllegalArgumentException(relation + " is no predicate");
        };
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

    private RelateNG topology() {
        if (topology == null) {
            topology = RelateNG.prepare(geometry);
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
