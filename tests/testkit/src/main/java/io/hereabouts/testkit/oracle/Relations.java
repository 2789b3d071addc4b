package io.hereabouts.testkit.oracle;

import io.hereabouts.model.neighborhood.Condition;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * Evaluates the condition of a stage for one candidate and one reference. It calls the predicates of JTS directly, as
 * in {@code candidate.within(reference)}.
 */
final class Relations {

    private Relations() {}

    static boolean holds(Condition condition, Geometry candidate, Geometry reference) {
        return switch (condition) {
            case Condition.And and -> and.all().stream().allMatch(c -> holds(c, candidate, reference));
            case Condition.Or or -> or.any().stream().anyMatch(c -> holds(c, candidate, reference));
            case Condition.Not not -> !holds(not.negated(), candidate, reference);
            case Condition.Related related -> related(related, candidate, reference);
        };
    }

    private static boolean related(Condition.Related r, Geometry candidate, Geometry reference) {
        return switch (r.relation()) {
            case EQUALS -> candidate.equalsTopo(reference);
            case DISJOINT -> candidate.disjoint(reference);
            case INTERSECTS -> candidate.intersects(reference);
            case TOUCHES -> candidate.touches(reference);
            case CROSSES -> candidate.crosses(reference);
            case WITHIN -> candidate.within(reference);
            case CONTAINS -> candidate.contains(reference);
            case OVERLAPS -> candidate.overlaps(reference);
            case COVERS -> candidate.covers(reference);
            case COVERED_BY -> candidate.coveredBy(reference);
            case DWITHIN -> OracleDistances.within(candidate, reference, r.distance());
            case RELATE -> relate(candidate, reference, r.pattern());
        };
    }

    private static boolean relate(Geometry candidate, Geometry reference, @Nullable String pattern) {
        if (pattern == null) {
            throw new IllegalArgumentException("relate without a pattern");
        }
        return candidate.relate(reference, pattern);
    }
}
