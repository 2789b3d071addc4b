package io.hereabouts.tracker;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.Distance;
import io.hereabouts.runtime.kafka.RuleProblem;
import io.hereabouts.tracker.GeofenceCollection.Member;
import io.hereabouts.world.CategoryWarning;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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
     * The parts of the rules on which the geofences of a collection depend.
     *
     * @param isReadByAlarms whether an alarm reads the properties of the geofences
     */
    private record Definition(CollectionRule rule, boolean isReadByAlarms) {
        Definition(CollectionRule rule, RuleSet document) {
            this(rule, document.alarms().stream().anyMatch(alarm -> alarm.readsGeofencesOf(rule.name())));
        }
    }

    private final WorldModel world;
    private final MovingEntities.Source positions;
    private final MemberResolver silenceRules;
    private final int maxGeofences;
    private final Predicate<RuleSet> isSuperseded;
    private final Map<String, ResolutionAttempt> attempts = new HashMap<>();

    /** The error message of each collection whose last resolution failed, keyed by the name of the collection. */
    private final Map<String, String> failures = new ConcurrentHashMap<>();

    /**
     * The last warning about the geofences of each collection, keyed by its name. It is kept so that the same warning
     * is not logged after every change of the world model.
     */
    private final Map<String, String> warnings = new ConcurrentHashMap<>();

    private long worldVersion = -1;
    private volatile @Nullable ResolvedRules rules;

    /**
     * @param maxGeofences the maximum number of geofences in all collections together, which bounds their memory. It
     *     also limits the members of all silence rules together.
     * @param isSuperseded tests whether newer rules have arrived, so that no more time is spent on the given ones
     */
    CollectionResolver(
            WorldModel world, MovingEntities.Source positions, int maxGeofences, Predicate<RuleSet> isSuperseded) {
        this.world = world;
        this.positions = positions;
        this.silenceRules = new MemberResolver(world, maxGeofences);
        this.maxGeofences = maxGeofences;
        this.isSuperseded = isSuperseded;
    }

    /**
     * Returns the rules with the current geofences of their collections. {@link #update} must have succeeded at
     * least once.
     */
    ResolvedRules rules() {
        return Objects.requireNonNull(rules);
    }

    /** Returns whether the last attempt to resolve a collection has failed, so that its geofences may be outdated. */
    boolean isStale(String collection) {
        return failures.containsKey(collection);
    }

    /** Returns the problems of all rules, such as collections that cannot be resolved and alarms that always fail. */
    List<RuleProblem> problems() {
        Map<String, String> byName = new TreeMap<>(warnings);
        byName.values().removeIf(String::isEmpty);
        failures.forEach((name, reason) -> byName.put(name, "cannot be resolved: " + reason));
        List<RuleProblem> problems = new ArrayList<>();
        byName.forEach((name, text) -> problems.add(new RuleProblem("collections", name, text)));
        problems.addAll(silenceRules.problems());
        ResolvedRules current = rules;
        if (current != null) {
            current.alarms().forEach((name, alarm) -> alarm.problem()
                    .ifPresent(text -> problems.add(new RuleProblem("alarms", name, text))));
        }
        return problems;
    }

    /**
     * Resolves the collections that are new or are affected by a change, and updates {@link #rules}.
     *
     * @param wait the maximum time to wait for a change of the world model if the rules are unchanged
     * @return false if nothing was updated, because these rules were superseded meanwhile
     * @throws WorldUnavailableException if the world model cannot be read. The rules then stay unchanged, and the next
     *     call tries again.
     */
    boolean update(RuleSet document, Duration wait) throws WorldUnavailableException, InterruptedException {
        ResolvedRules before = rules;
        boolean isNewDocument = before == null || !before.document().equals(document);
        if (worldVersion < 0) {
            worldVersion = world.version();
        }
        List<WorldChange> changes = world.awaitChanges(worldVersion, isNewDocument ? Duration.ZERO : wait);
        Map<String, GeofenceCollection> collections = new HashMap<>();
        Map<String, ResolutionAttempt> attempted = new HashMap<>();
        boolean hasChanged = isNewDocument;
        int geofences = document.collections().stream()
                .mapToInt(
                        rule -> before == null ? 0 : sizeOf(before.collections().get(rule.name())))
                .sum();
        for (CollectionRule rule : document.collections()) {
            if (rule.isMoving()) {
                continue;
            }
            GeofenceCollection last =
                    before == null ? null : before.collections().get(rule.name());
            GeofenceCollection next = last;
            Definition definition = new Definition(rule, document);
            if (isOutdated(definition, changes)) {
                if (isSuperseded.test(document)) {
                    return false;
                }
                next = resolve(definition, last, maxGeofences - (geofences - sizeOf(last)), attempted);
                geofences += sizeOf(next) - sizeOf(last);
            }
            if (next != null) {
                collections.put(rule.name(), next);
                hasChanged |= next != last;
            }
        }
        Map<String, Set<String>> members = silenceRules.update(document.silenceRules(), changes);
        hasChanged |= before != null && !before.members().equals(members);
        long epoch = before == null ? 0 : before.epoch() + (hasChanged ? 1 : 0);
        ResolvedRules next = new ResolvedRules(
                document, Map.copyOf(collections), followMoving(document), members, alarmsOf(document, before), epoch);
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
    private MovingEntities followMoving(RuleSet document) throws InterruptedException {
        List<CollectionRule> wanted =
                document.collections().stream().filter(CollectionRule::isMoving).toList();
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

    /** Returns the alarms of new rules. An unchanged alarm keeps its record of failures. */
    private static Map<String, Alarm> alarmsOf(RuleSet document, @Nullable ResolvedRules before) {
        Map<String, Alarm> alarms = new LinkedHashMap<>();
        for (AlarmRule rule : document.alarms()) {
            Alarm last = before == null ? null : before.alarms().get(rule.name());
            alarms.put(rule.name(), last != null && last.rule().equals(rule) ? last : new Alarm(rule));
        }
        return alarms;
    }

    private boolean isOutdated(Definition definition, List<WorldChange> changes) {
        ResolutionAttempt last = attempts.get(definition.rule.name());
        return last == null || last.isOutdated(definition, changes);
    }

    /**
     * Returns the collection with its current members, or {@code last} if the collection cannot be resolved.
     *
     * @param free the number of geofences that the other collections leave to this one
     */
    private @Nullable GeofenceCollection resolve(
            Definition definition,
            @Nullable GeofenceCollection last,
            int free,
            Map<String, ResolutionAttempt> attempted)
            throws WorldUnavailableException {
        CollectionRule rule = definition.rule;
        try {
            Resolution resolution = world.resolve(rule.descriptor());
            if (resolution.selected().size() > free) {
                throw UnresolvableException.tooManyTogether(
                        resolution.selected().size(), free);
            }
            GeofenceCollection resolved = load(definition, resolution);
            attempted.put(rule.name(), ResolutionAttempt.succeeded(definition, resolution));
            if (failures.remove(rule.name()) != null) {
                LOG.warn("Collection {} is resolved again, and has {} geofences", rule.name(), resolved.size());
            } else {
                LOG.info("Collection {} has {} geofences", rule.name(), resolved.size());
            }
            return resolved;
        } catch (UnresolvableException e) {
            attempted.put(rule.name(), ResolutionAttempt.failed(definition, rule.descriptor(), e));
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

    private GeofenceCollection load(Definition definition, Resolution resolution) throws WorldUnavailableException {
        CollectionRule rule = definition.rule;
        List<Member> members = new ArrayList<>();
        List<PhysicalEntity> firstOmitted = new ArrayList<>();
        int[] omitted = {0};
        world.entities(resolution.selected(), entity -> {
            double distance = rule.distance().metersFor(entity);
            if (Member.canBeGeofence(entity, distance)) {
                members.add(new Member(rule, entity, distance, definition.isReadByAlarms));
            } else if (omitted[0]++ == 0) {
                firstOmitted.add(entity);
            }
        });
        String warning = "";
        if (omitted[0] > 0) {
            warning = "omits " + omitted[0] + " of its entities, such as "
                    + firstOmitted.get(0).id() + ", because " + whyOmitted(rule.distance(), firstOmitted.get(0));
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

    private static String whyOmitted(Distance distance, PhysicalEntity entity) {
        double meters = distance.metersFor(entity);
        if (Double.isNaN(meters) && distance instanceof Distance.Computed computed) {
            String operands = computed.expression()
                    .describeOperands(entity.id().value(), entity.properties().values());
            return "'distance' has no valid value for it" + (operands.isEmpty() ? "" : ": " + operands);
        }
        return meters > 0 ? "they have no geometry" : "they are not areas; set 'distance' to use points and lines";
    }
}
