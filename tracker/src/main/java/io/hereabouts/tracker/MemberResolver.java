package io.hereabouts.tracker;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.rules.event.SilenceRule;
import io.hereabouts.runtime.kafka.RuleProblem;
import io.hereabouts.world.CategoryWarning;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Computes the members of each silence rule with {@code entities} from the world model. A rule that cannot be resolved
 * keeps its previous members. Only one thread may call {@link #update}, and any thread may call {@link #problems}.
 */
final class MemberResolver {

    private static final Logger LOG = LoggerFactory.getLogger(MemberResolver.class);

    /**
     * The outcome for one rule.
     *
     * @param members null if the rule has never been resolved
     * @param problem empty if there is none
     */
    private record Resolved(ResolutionAttempt attempt, @Nullable Set<String> members, String problem) {
        int size() {
            return members == null ? 0 : members.size();
        }
    }

    private final WorldModel world;
    private final int maxMembers;
    private final Map<String, Resolved> byRule = new ConcurrentSkipListMap<>();

    /** Creates a resolver that keeps at most {@code maxMembers} members for all rules together. */
    MemberResolver(WorldModel world, int maxMembers) {
        this.world = world;
        this.maxMembers = maxMembers;
    }

    /**
     * Resolves the rules that are new or are affected by a change, and returns the entity ids of each resolved rule.
     *
     * @throws WorldUnavailableException if the world model cannot be read; the next call must repeat the changes
     */
    Map<String, Set<String>> update(List<SilenceRule> rules, List<WorldChange> changes)
            throws WorldUnavailableException {
        byRule.keySet()
                .retainAll(rules.stream()
                        .filter(rule -> rule.entities() != null)
                        .map(SilenceRule::name)
                        .toList());
        Map<String, Set<String>> members = new HashMap<>();
        for (SilenceRule rule : rules) {
            NeighborhoodDescriptor entities = rule.entities();
            Resolved resolved = byRule.get(rule.name());
            if (entities != null && (resolved == null || resolved.attempt.isOutdated(entities, changes))) {
                resolved = resolve(entities, resolved);
                logChange(rule.name(), byRule.put(rule.name(), resolved), resolved);
            }
            if (resolved != null && resolved.members != null) {
                members.put(rule.name(), resolved.members);
            }
        }
        return Map.copyOf(members);
    }

    private Resolved resolve(NeighborhoodDescriptor entities, @Nullable Resolved last)
            throws WorldUnavailableException {
        int free =
                maxMembers - byRule.values().stream().mapToInt(Resolved::size).sum() + (last == null ? 0 : last.size());
        try {
            Resolution resolution = world.resolve(entities);
            if (resolution.selected().size() > free) {
                throw UnresolvableException.tooManyTogether(
                        resolution.selected().size(), free);
            }
            Set<String> members =
                    resolution.selected().stream().map(EntityId::value).collect(Collectors.toUnmodifiableSet());
            String problem = "";
            if (members.isEmpty()) {
                String causes = CategoryWarning.line(CategoryWarning.in(entities, resolution, world));
                problem = "has no entities yet" + (causes.isEmpty() ? "" : ": " + causes);
            }
            return new Resolved(ResolutionAttempt.succeeded(entities, resolution), members, problem);
        } catch (UnresolvableException e) {
            return new Resolved(
                    ResolutionAttempt.failed(entities, entities, e),
                    last == null ? null : last.members,
                    "cannot be resolved: " + e.getMessage());
        }
    }

    private static void logChange(String rule, @Nullable Resolved before, Resolved after) {
        if (after.problem.isEmpty()) {
            LOG.info("Silence rule {} watches {} entities", rule, after.size());
        } else if (before == null || !before.problem.equals(after.problem)) {
            LOG.warn("Silence rule {} {}", rule, after.problem);
        }
    }

    /** Returns a problem for each rule that cannot be resolved, or that has no members. */
    List<RuleProblem> problems() {
        return byRule.entrySet().stream()
                .filter(each -> !each.getValue().problem.isEmpty())
                .map(each -> new RuleProblem("silence", each.getKey(), each.getValue().problem))
                .toList();
    }
}
