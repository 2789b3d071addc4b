package io.hereabouts.console.rules;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.rules.RuleNeighborhood;
import io.hereabouts.schemas.status.RuleProblem;
import io.hereabouts.world.PlaceMembers;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Resolves the neighborhoods of new and changed rules, to find a rule that is too costly before it is stored.
 *
 * <p>Each tracker keeps the neighborhoods of all its rules in memory, and resolves them one after the other when it
 * starts. Together they must therefore stay within the limits of one neighborhood. An unchanged rule is never refused,
 * so that a world model that has grown cannot prevent the change that repairs the rules. Thread-safe.
 *
 * @param nanos a monotonic clock
 */
record RuleCosts(WorldModel world, ResolutionLimits limits, LongSupplier nanos) {

    /** Returns the first new rule that is too costly. Takes at most twice {@code neighborhood.max-time}. */
    Optional<RuleProblem> check(List<RuleNeighborhood> before, List<RuleNeighborhood> after)
            throws WorldUnavailableException {
        Set<RuleNeighborhood> unchanged = new HashSet<>(before);
        long deadline = deadline();
        Optional<RuleProblem> problem =
                checkTogether(after.stream().filter(RuleNeighborhood::isTracked).toList(), unchanged, deadline);
        for (RuleNeighborhood rule : after) {
            // A resolver applies the limits to a named subscription in any case, so the remaining ones may be skipped.
            if (problem.isEmpty() && !rule.isTracked() && !unchanged.contains(rule) && !hasPassed(deadline)) {
                problem = checkTogether(List.of(rule), unchanged, deadline());
            }
        }
        return problem;
    }

    private Optional<RuleProblem> checkTogether(
            List<RuleNeighborhood> rules, Set<RuleNeighborhood> unchanged, long deadline)
            throws WorldUnavailableException {
        Optional<RuleNeighborhood> firstNew =
                rules.stream().filter(rule -> !unchanged.contains(rule)).findFirst();
        if (firstNew.isEmpty()) {
            return Optional.empty();
        }
        int free = limits.maxEntities();
        for (RuleNeighborhood rule : rules.stream()
                .sorted(Comparator.comparing(each -> !unchanged.contains(each)))
                .toList()) {
            try {
                int size = sizeOf(rule, free);
                if (size > free) {
                    throw UnresolvableException.tooManyTogether(size, free);
                }
                free -= size;
            } catch (UnresolvableException e) {
                // A rule with an unusable reference is accepted, because the world model may get that entity later.
                if (e.isCostly() && !unchanged.contains(rule)) {
                    return tooCostly(rule, String.valueOf(e.getMessage()));
                }
            }
            if (hasPassed(deadline)) {
                return tooCostly(
                        unchanged.contains(rule) ? firstNew.get() : rule,
                        "resolving the neighborhoods of all rules takes longer than "
                                + limits.maxTime().toMillis() + " ms (neighborhood.max-time)");
            }
        }
        return Optional.empty();
    }

    /** Returns the number of entities that each tracker keeps in memory for a rule. */
    private int sizeOf(RuleNeighborhood rule, int free) throws UnresolvableException, WorldUnavailableException {
        List<EntityId> selected = world.resolve(rule.descriptor()).selected();
        if (rule.members() != null) {
            return PlaceMembers.estimate(world, selected, rule.members(), free);
        }
        if (rule.isAggregate()) {
            // The places are the geofences of a collection, which has counted them already.
            PlaceMembers.checkCount(selected.size());
            return 0;
        }
        return selected.size();
    }

    private long deadline() {
        return nanos.getAsLong() + limits.maxTime().toNanos();
    }

    private boolean hasPassed(long deadline) {
        return nanos.getAsLong() - deadline > 0;
    }

    private static Optional<RuleProblem> tooCostly(RuleNeighborhood rule, String why) {
        return Optional.of(new RuleProblem(rule.key(), rule.name(), "is too costly: " + why));
    }
}
