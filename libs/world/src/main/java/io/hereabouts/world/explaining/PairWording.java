package io.hereabouts.world.explaining;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geometry.PreparedReference;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Relation;
import io.hereabouts.model.text.Metres;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.locationtech.jts.geom.Geometry;

/**
 * The phrases that describe how a candidate is spatially related to one reference, and what a condition requires of the
 * two. Not thread-safe.
 */
final class PairWording {

    private final Geometry candidate;
    private final PreparedReference reference;
    private final double metres;
    private final WorkBudget budget;

    /**
     * Creates the wording for two geometries, neither of which may be empty.
     *
     * @param metres the distance between the two geometries
     */
    PairWording(Geometry candidate, Geometry reference, double metres, WorkBudget budget) {
        this.candidate = candidate;
        this.reference = new PreparedReference(reference);
        this.metres = metres;
        this.budget = budget;
    }

    /**
     * Returns the phrase that goes between the names of the candidate and the reference, such as "is 63 m from" or
     * "crosses".
     */
    String fact(Condition condition) {
        if (metres > 0) {
            double closestLimit = limits(condition)
                    .min(Comparator.comparingDouble(limit -> Math.abs(limit - metres)))
                    .orElse(0.0);
            return "is " + Metres.beside(metres, closestLimit) + " from";
        }
        if (has(Relation.EQUALS)) {
            return "has the same geometry as";
        }
        if (has(Relation.WITHIN)) {
            return "is within";
        }
        return Stream.of(Relation.CONTAINS, Relation.TOUCHES, Relation.CROSSES, Relation.OVERLAPS)
                .filter(this::has)
                .findFirst()
                .orElse(Relation.INTERSECTS)
                .word();
    }

    /**
     * Returns the end of the sentence, which states what the condition requires, such as "; the limit is 40 m". If the
     * two geometries fail a compound condition, only the failed parts are named. May be empty if the condition is met.
     */
    String demand(Condition condition) {
        if (condition instanceof Condition.Related related && related.relation() == Relation.DWITHIN && metres > 0) {
            return "; the limit is " + Metres.exact(related.distance());
        }
        return holds(condition) ? "" : "; it must " + unmet(condition, true, false);
    }

    /**
     * Describes what would have to be true for a condition to evaluate to {@code wanted}, for example "be within it".
     * The condition must currently evaluate to the opposite value.
     */
    private String unmet(Condition condition, boolean wanted, boolean isNested) {
        if (condition instanceof Condition.Not not) {
            return unmet(not.negated(), !wanted, isNested);
        }
        if (condition instanceof Condition.Related related) {
            return infinitive(related, wanted);
        }
        List<Condition> failing =
                parts(condition).stream().filter(part -> holds(part) != wanted).toList();
        if (failing.size() == 1) {
            return unmet(failing.get(0), wanted, isNested);
        }
        // By De Morgan's laws, a negated "or" requires all of its parts to be false.
        boolean needsAll = (condition instanceof Condition.And) == wanted;
        String joined = failing.stream()
                .map(part -> unmet(part, wanted, true))
                .collect(Collectors.joining(needsAll ? " and " : " or "));
        return isNested ? "(" + joined + ")" : joined;
    }

    private static String infinitive(Condition.Related related, boolean wanted) {
        String not = wanted ? "" : "not ";
        return switch (related.relation()) {
            case DWITHIN -> (wanted ? "be at most " : "be more than ") + Metres.exact(related.distance()) + " away";
            case EQUALS -> not + "have the same geometry";
            case DISJOINT -> wanted ? "not intersect it" : "intersect it";
            case INTERSECTS -> not + "intersect it";
            case TOUCHES -> not + "touch it";
            case CROSSES -> not + "cross it";
            case WITHIN -> not + "be within it";
            case CONTAINS -> not + "contain it";
            case OVERLAPS -> not + "overlap it";
            case COVERS -> not + "cover it";
            case COVERED_BY -> not + "be covered by it";
            case RELATE -> not + "match the DE-9IM pattern " + related.pattern();
        };
    }

    private static Stream<Double> limits(Condition condition) {
        return condition instanceof Condition.Related related
                ? Stream.of(related.distance())
                : parts(condition).stream().flatMap(PairWording::limits);
    }

    private static List<Condition> parts(Condition condition) {
        return switch (condition) {
            case Condition.Related _ -> List.of();
            case Condition.Not not -> List.of(not.negated());
            case Condition.And and -> and.all();
            case Condition.Or or -> or.any();
        };
    }

    private boolean has(Relation relation) {
        return holds(new Condition.Related(relation, 0, null));
    }

    private boolean holds(Condition condition) {
        return reference.satisfies(candidate, condition, budget);
    }
}
