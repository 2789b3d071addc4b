package io.hereabouts.tracker;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.runtime.kafka.RuleProblem;
import io.hereabouts.tracker.GeofenceCollection.Member;
import io.hereabouts.world.CategoryWarning;
import io.hereabouts.world.Footprint;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Computes the geofences of each collection from the world model, and computes them again when the
 * rules or the world model change. A collection that cannot be resolved keeps its previous geofences. Only one thread
 * may call {@link #update}; the other methods are thread-safe.
 */
final class CollectionResolver {

    private static final Logger LOG = LoggerFactory.getLogger(CollectionResolver.class);

    /**
     * The time after which a resolution that exceeded a limit is retried even if nothing has changed, because a busy
     * machine or another collection may have been the cause.
     */
    private static final long RETRY_NANOS = Duration.ofMinutes(2).toNanos();

    /**
     * The last attempt to resolve a collection.
     *
     * @param footprint the part of the world model on which the outcome depends
     * @param endedAt the {@link System#nanoTime} at which the attempt ended
     */
    private record Attempt(CollectionRule rule, Footprint footprint, long endedAt, boolean isRetried) {}

    private final WorldModel world;
    private final MovingEntities.Source positions;
    private final int maxGeofences;
    private final Predicate<RuleSet> isSuperseded;
    private final Map<String, Attempt> attempts = new HashMap<>();

    /** The error message of each collection whose last resolution failed, keyed by the name of the collection. */
    private final Map<String, String> failures = new ConcurrentHashMap<>();

    /**
     * The last warning about the geofences of each collection, keyed by its name. It is kept so that the same warning
     * is not logged after every change of the world model.
     */
    private final Map<String, String> warnings = new ConcurrentHashMap<>();

    private long worldVersion = -1;
    private volatile @Nullable Rules rules;

    /**
     * @param maxGeofences the maximum number of geofences in all collections together, which bounds their memory
     * @param isSuperseded tests whether newer rules have arrived, so that no more time is spent on the given ones
     */
    CollectionResolver(
            WorldModel world, MovingEntities.Source positions, int maxGeofences, Predicate<RuleSet> isSuperseded) {
        this.world = world;
        this.positions = positions;
        this.maxGeofences = maxGeofences;
        this.isSuperseded = isSuperseded;
    }

    /**
     * Returns the rules with the current geofences of their collections. {@link #update} must have succeeded at
     * least once.
     */
    Rules rules() {
        return Objects.requireNonNull(rules);
    }

    /** Returns whether the last attempt to resolve a collection has failed, so that its geofences may be outdated. */
    boolean isStale(String collection) {
        return failures.containsKey(collection);
    }

    /** Returns a problem for each collection that cannot be resolved, or that has a warning about its geofences. */
    List<RuleProblem> problems() {
        Map<String, String> byName = new TreeMap<>(warnings);
        byName.values().removeIf(String::isEmpty);
        failures.forEach((name, reason) -> byName.put(name, "cannot be resolved: " + reason));
        return byName.entrySet().stream()
                .map(each -> new RuleProblem("collections", each.getKey(), each.getValue()))
                .toList();
    }

    /**
     * Resolves the collections that are new or are affected by a change, and updates {@link #rules}.
     *
     * @param wait the maximum time to wait for a change of the world model if the rules are unchanged
     * @return false if nothing was updated, because these rules were superseded meanwhile
     * @throws WorldUnavailableException if the world model cannot be read. The rules then stay unchanged, and the next
     *     call tries again.
     */
    boolean update(RuleSet file, Duration wait) throws WorldUnavailableException, InterruptedException {
        Rules before = rules;
        boolean isNewFile = before == null || !before.file().equals(file);
        if (worldVersion < 0) {
            worldVersion = world.version();
        }
        List<WorldChange> changes = world.awaitChanges(worldVersion, isNewFile ? Duration.ZERO : wait);
        Map<String, GeofenceCollection> collections = new HashMap<>();
        Map<String, Attempt> attempted = new HashMap<>();
        boolean hasChanged = isNewFile;
        int geofences = file.collections().stream()
                .mapToInt(
                        rule -> before == null ? 0 : sizeOf(before.collections().get(rule.name())))
                .sum();
        for (CollectionRule rule : file.collections()) {
            if (rule.isMoving()) {
                continue;
            }
            GeofenceCollection last =
                    before == null ? null : before.collections().get(rule.name());
            GeofenceCollection next = last;
            if (isOutdated(rule, changes)) {
                if (isSuperseded.test(file)) {
                    return false;
                }
                next = resolve(rule, last, maxGeofences - (geofences - sizeOf(last)), attempted);
                geofences += sizeOf(next) - sizeOf(last);
            }
            if (next != null) {
                collections.put(rule.name(), next);
                hasChanged |= next != last;
            }
        }
        long epoch = before == null ? 0 : before.epoch() + (hasChanged ? 1 : 0);
        Rules next = new Rules(file, Map.copyOf(collections), followMoving(file), epoch);
        attempts.putAll(attempted);
        List.of(attempts, failures, warnings)
                .forEach(byName -> byName.keySet().removeIf(name -> !next.definesCollection(name)));
        changes.forEach(change -> worldVersion = change.version());
        rules = next;
        return true;
    }

    private static int sizeOf(@Nullable GeofenceCollection collection) {
        return collection == null ? 0 : collection.size();
    }

    /** Returns the moving geofences of the rules. If these collections have changed, waits for their positions. */
    private MovingEntities followMoving(RuleSet file) throws InterruptedException {
        List<CollectionRule> wanted =
                file.collections().stream().filter(CollectionRule::isMoving).toList();
        MovingEntities moving = rules == null ? MovingEntities.NONE : rules().moving();
        if (!moving.rules().equals(wanted)) {
            moving = positions.follow(wanted);
        }
        for (MovingGeofences collection : moving.collections()) {
            failures.remove(collection.rule().name());
            attempts.remove(collection.rule().name());
            warn(collection.rule(), collection.warning());
        }
        return moving;
    }

    private void warn(CollectionRule rule, String warning) {
        if (!warning.equals(warnings.put(rule.name(), warning)) && !warning.isEmpty()) {
            LOG.warn("Collection {} {}", rule.name(), warning);
        }
    }

    private boolean isOutdated(CollectionRule rule, List<WorldChange> changes) {
        Attempt last = attempts.get(rule.name());
        return last == null
                || !last.rule.equals(rule)
                || (last.isRetried && System.nanoTime() - last.endedAt > RETRY_NANOS)
                || changes.stream().anyMatch(last.footprint::isTouchedBy);
    }

    /**
     * Returns the collection with its current members, or {@code last} if the collection cannot be resolved.
     *
     * @param free the number of geofences that the other collections leave to this one
     */
    private @Nullable GeofenceCollection resolve(
            CollectionRule rule, @Nullable GeofenceCollection last, int free, Map<String, Attempt> attempted)
            throws WorldUnavailableException {
        try {
            Resolution resolution = world.resolve(rule.descriptor());
            if (resolution.selected().size() > free) {
                throw UnresolvableException.tooManyTogether(
                        resolution.selected().size(), free);
            }
            GeofenceCollection resolved = load(rule, resolution);
            attempted.put(
                    rule.name(), new Attempt(rule, resolution.footprint(), System.nanoTime(), /* isRetried= */ false));
            if (failures.remove(rule.name()) != null) {
                LOG.warn("Collection {} is resolved again, and has {} geofences", rule.name(), resolved.size());
            } else {
                LOG.info("Collection {} has {} geofences", rule.name(), resolved.size());
            }
            return resolved;
        } catch (UnresolvableException e) {
            attempted.put(
                    rule.name(),
                    new Attempt(
                            rule,
                            Footprint.unknown(rule.descriptor()),
                            System.nanoTime(),
                            e.reason() == UnresolvableException.Reason.TOO_SLOW
                                    || e.reason() == UnresolvableException.Reason.TOO_MANY_ENTITIES));
            String reason = String.valueOf(e.getMessage());
            if (!reason.equals(failures.put(rule.name(), reason))) {
                LOG.error(
                        "Collection {} cannot be resolved, and {}: {}",
                        rule.name(),
                        last == null ? "causes no events" : "keeps its last " + last.size() + " geofences",
                        reason);
            }
            return last;
        }
    }

    private GeofenceCollection load(CollectionRule rule, Resolution resolution) throws WorldUnavailableException {
        List<Member> members = new ArrayList<>();
        List<EntityId> omitted = new ArrayList<>();
        world.entities(resolution.selected(), entity -> {
            if (Member.canBeGeofence(rule, entity)) {
                members.add(new Member(rule, entity));
            } else {
                omitted.add(entity.id());
            }
        });
        String warning = "";
        if (!omitted.isEmpty()) {
            warning = "omits " + omitted.size() + " of its entities, such as " + omitted.get(0)
                    + (rule.distance() > 0
                            ? ", because they have no geometry"
                            : ", because they are not areas; set 'distance' to use points and lines");
        } else if (members.isEmpty()) {
            String causes = CategoryWarning.line(CategoryWarning.in(rule.descriptor(), resolution, world));
            warning = "has no geofences yet" + (causes.isEmpty() ? "" : ": " + causes);
        }
        if (warning.isEmpty()) {
            warning = rule.properties().stream()
                    .filter(name -> members.stream()
                            .noneMatch(member -> member.properties().containsKey(name)))
                    .sorted()
                    .map(name -> "copies the property '" + name + "', which none of its geofences has")
                    .findFirst()
                    .orElse("");
        }
        warn(rule, warning);
        return new GeofenceCollection(rule, members);
    }
}
