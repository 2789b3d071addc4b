package io.hereabouts.tracker.rules;

import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.status.RuleProblem;
import io.hereabouts.world.CategoryWarning;
import io.hereabouts.world.Footprint;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Resolves the neighborhoods of one kind of rule, and resolves a neighborhood again when its rule or its part of the
 * world model changes. A rule that cannot be resolved keeps its previous members. Only one thread may call
 * {@link #update}; the other methods are thread-safe.
 *
 * @param <T> the form in which a rule keeps its members
 */
final class RuleNeighborhoods<T> {

    /** The parts of the rules on which the members of one rule depend. Equal definitions give equal members. */
    interface Definition<T> {

        NeighborhoodDescriptor descriptor();

        Members<T> load(WorldModel world, Resolution resolution, Update<T> update)
                throws UnresolvableException, WorldUnavailableException;

        /**
         * Applies changes to the members without resolving the whole neighborhood, whose footprint must stay the same.
         * Returns empty if that is not possible, and the neighborhood is then resolved and loaded again.
         *
         * @param free the number of members that the other rules leave
         */
        default Optional<Members<T>> patch(WorldModel world, T before, List<WorldChange> changes, int free)
                throws WorldUnavailableException {
            return Optional.empty();
        }

        /** Returns whether a change may affect the loaded members, although it does not affect the descriptor. */
        default boolean isTouched(T members, WorldChange change) {
            return false;
        }
    }

    /**
     * The circumstances in which a rule is resolved.
     *
     * @param before the members for the same definition before the changes; null if they are not known
     * @param free the number of members that the other rules leave
     */
    record Update<T>(@Nullable T before, List<WorldChange> changes, int free) {}

    /**
     * The members of one rule.
     *
     * @param warning the text of a {@link RuleProblem}; empty if there is none
     */
    record Members<T>(T value, int size, String warning) {}

    /**
     * The last attempt to resolve a rule.
     *
     * @param members null if the rule has never been resolved
     * @param failure null if the attempt has succeeded
     * @param endedAt a value of {@link System#nanoTime}
     */
    private record Attempt<T>(
            Definition<T> definition,
            Footprint footprint,
            @Nullable Members<T> members,
            UnresolvableException.@Nullable Reason failure,
            String problem,
            long endedAt) {

        boolean isOutdated(Definition<T> current, List<WorldChange> changes) {
            boolean hasExceededLimit = failure == UnresolvableException.Reason.TOO_SLOW
                    || failure == UnresolvableException.Reason.TOO_MANY_ENTITIES;
            return !definition.equals(current)
                    || (hasExceededLimit && System.nanoTime() - endedAt > RETRY_NANOS)
                    || changes.stream().anyMatch(footprint::isTouchedBy)
                    || (members != null && changes.stream().anyMatch(each -> current.isTouched(members.value, each)));
        }

        int size() {
            return members == null ? 0 : members.size;
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(RuleNeighborhoods.class);

    /**
     * The time after which a resolution that exceeded a limit is retried even if nothing has changed, because a busy
     * machine or another rule may have been the cause.
     */
    private static final long RETRY_NANOS = Duration.ofMinutes(2).toNanos();

    private final WorldModel world;
    private final String key;
    private final String noun;
    private final int maxMembers;
    private volatile Map<String, Attempt<T>> attempts = Map.of();

    /**
     * Creates an instance without rules.
     *
     * @param key the key of these rules in the document, such as {@code collections}
     * @param noun the word for the members in messages, such as {@code geofences}
     * @param maxMembers the maximum number of members of all rules together, which bounds their memory
     */
    RuleNeighborhoods(WorldModel world, String key, String noun, int maxMembers) {
        this.world = world;
        this.key = key;
        this.noun = noun;
        this.maxMembers = maxMembers;
    }

    /**
     * Resolves the rules that are new or are affected by a change, and removes the rules that no longer exist.
     *
     * @param definitions the rules by name
     * @param isSuperseded is asked before each resolution
     * @return false if nothing was updated, because the rules were superseded
     * @throws WorldUnavailableException if the world model cannot be read; nothing is updated then
     */
    boolean update(Map<String, Definition<T>> definitions, List<WorldChange> changes, BooleanSupplier isSuperseded)
            throws WorldUnavailableException {
        Map<String, Attempt<T>> next = new TreeMap<>(attempts);
        next.keySet().retainAll(definitions.keySet());
        for (Map.Entry<String, Definition<T>> rule : definitions.entrySet()) {
            Attempt<T> last = next.remove(rule.getKey());
            if (last == null || last.isOutdated(rule.getValue(), changes)) {
                if (isSuperseded.getAsBoolean()) {
                    return false;
                }
                int free = maxMembers
                        - next.values().stream().mapToInt(Attempt::size).sum();
                last = resolve(rule.getKey(), rule.getValue(), last, changes, free);
            }
            next.put(rule.getKey(), last);
        }
        attempts = next;
        return true;
    }

    private Attempt<T> resolve(
            String name, Definition<T> definition, @Nullable Attempt<T> last, List<WorldChange> changes, int free)
            throws WorldUnavailableException {
        T before = null;
        if (last != null && last.failure == null && last.members != null && last.definition.equals(definition)) {
            before = last.members.value;
            Members<T> patched = definition.patch(world, before, changes, free).orElse(null);
            if (patched != null) {
                LOG.info("The rule {}.{} is resolved, and has {} {}", key, name, patched.size, noun);
                return new Attempt<>(definition, last.footprint, patched, null, patched.warning, System.nanoTime());
            }
        }
        try {
            Resolution resolution = world.resolve(definition.descriptor());
            if (resolution.selected().size() > free) {
                throw UnresolvableException.tooManyTogether(
                        resolution.selected().size(), free);
            }
            Members<T> members = definition.load(world, resolution, new Update<>(before, changes, free));
            String problem = members.warning;
            if (resolution.selected().isEmpty()) {
                String causes = CategoryWarning.line(CategoryWarning.in(definition.descriptor(), resolution, world));
                problem = "has no " + noun + " yet" + (causes.isEmpty() ? "" : ": " + causes);
            }
            LOG.atLevel(last != null && last.failure != null ? Level.WARN : Level.INFO)
                    .log("The rule {}.{} is resolved, and has {} {}", key, name, members.size, noun);
            return new Attempt<>(definition, resolution.footprint(), members, null, problem, System.nanoTime());
        } catch (UnresolvableException e) {
            return new Attempt<>(
                    definition,
                    Footprint.unknown(definition.descriptor()),
                    last == null ? null : last.members,
                    e.reason(),
                    "cannot be resolved: " + e.getMessage(),
                    System.nanoTime());
        }
    }

    /** Returns the members of each rule by its name. A rule is missing until it has been resolved once. */
    Map<String, T> members() {
        Map<String, T> members = new HashMap<>();
        attempts.forEach((name, attempt) -> {
            if (attempt.members != null) {
                members.put(name, attempt.members.value);
            }
        });
        return Map.copyOf(members);
    }

    /** Returns whether the last attempt to resolve a rule has failed, so that its members may be outdated. */
    boolean isStale(String name) {
        Attempt<T> attempt = attempts.get(name);
        return attempt != null && attempt.failure != null;
    }

    List<RuleProblem> problems() {
        return attempts.entrySet().stream()
                .filter(rule -> !rule.getValue().problem.isEmpty())
                .map(rule -> new RuleProblem(key, rule.getKey(), rule.getValue().problem))
                .toList();
    }
}
