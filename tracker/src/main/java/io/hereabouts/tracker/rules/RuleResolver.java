package io.hereabouts.tracker.rules;

import com.google.common.collect.Maps;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.event.AggregateRule;
import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.SilenceRule;
import io.hereabouts.rules.store.RuleTimes;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.status.RuleProblem;
import io.hereabouts.tracker.aggregate.Aggregate;
import io.hereabouts.tracker.aggregate.Aggregates;
import io.hereabouts.tracker.aggregate.MemberValues;
import io.hereabouts.tracker.alarm.Alarm;
import io.hereabouts.tracker.geofence.CollectionRules;
import io.hereabouts.tracker.geofence.GeofenceCollection;
import io.hereabouts.tracker.geofence.MovingEntities;
import io.hereabouts.tracker.geofence.MovingGeofences;
import io.hereabouts.tracker.rules.RuleNeighborhoods.Definition;
import io.hereabouts.tracker.rules.RuleNeighborhoods.Members;
import io.hereabouts.tracker.rules.RuleNeighborhoods.Update;
import io.hereabouts.tracker.world.WorldEntities;
import io.hereabouts.world.PlaceMembers;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the document of rules into {@link ResolvedRules}, and does so again when the rules or the world model change.
 * Only one thread may call the methods that change {@link #rules}; the other methods are thread-safe.
 */
public final class RuleResolver {

    private static final Logger LOG = LoggerFactory.getLogger(RuleResolver.class);

    /** The {@code entities} of a silence rule, of which only the ids are needed. */
    private record EntityIds(NeighborhoodDescriptor descriptor) implements Definition<Set<String>> {
        @Override
        public Members<Set<String>> load(WorldModel world, Resolution resolution, Update<Set<String>> update) {
            Set<String> ids =
                    resolution.selected().stream().map(EntityId::value).collect(Collectors.toUnmodifiableSet());
            return new Members<>(ids, ids.size(), /* warning= */ "");
        }
    }

    /** The {@code for} and the {@code members} of an aggregate. */
    private record Places(NeighborhoodDescriptor descriptor, NeighborhoodDescriptor members)
            implements Definition<PlaceMembers> {
        @Override
        public Members<PlaceMembers> load(WorldModel world, Resolution resolution, Update<PlaceMembers> update)
                throws UnresolvableException, WorldUnavailableException {
            PlaceMembers all = PlaceMembers.resolve(
                    world, resolution.selected(), members, update.before(), update.changes(), update.free());
            return new Members<>(all, all.size(), all.warning());
        }

        @Override
        public boolean isTouched(PlaceMembers membership, WorldChange change) {
            return membership.isTouchedBy(change);
        }
    }

    private final WorldModel world;
    private final WorldEntities entities;
    private final MovingEntities.Source positions;
    private final RuleNeighborhoods<CollectionDefinition.Loaded> collections;
    private final RuleNeighborhoods<Set<String>> silenceRules;
    private final RuleNeighborhoods<PlaceMembers> memberships;
    private final Predicate<RuleSet> isSuperseded;
    private final int maxGeofences;
    private boolean hasUpdated;
    private long worldVersion = -1;
    private long changesOfRead;
    private volatile @Nullable ResolvedRules rules;

    /** The problems of collections and silence rules as of the last update. */
    private volatile List<RuleProblem> problems = List.of();

    /**
     * @param maxGeofences the maximum number of geofences in all collections together, which bounds their memory. It
     *     also limits the members of all silence rules together.
     * @param isSuperseded tests whether newer rules have arrived, so that no more time is spent on the given ones
     */
    public RuleResolver(
            WorldModel world,
            WorldEntities entities,
            MovingEntities.Source positions,
            int maxGeofences,
            Predicate<RuleSet> isSuperseded) {
        this.world = world;
        this.entities = entities;
        this.positions = positions;
        this.collections = new RuleNeighborhoods<>(world, "collections", "geofences", maxGeofences);
        this.silenceRules = new RuleNeighborhoods<>(world, "silence", "entities", maxGeofences);
        this.memberships = new RuleNeighborhoods<>(world, "aggregates", "members", maxGeofences);
        this.isSuperseded = isSuperseded;
        this.maxGeofences = maxGeofences;
    }

    /** Returns the current rules. {@link #update} must have succeeded at least once. */
    public ResolvedRules rules() {
        return Objects.requireNonNull(rules);
    }

    /** Returns whether the last attempt to resolve a collection has failed, so that its geofences may be outdated. */
    public boolean isStale(String collection) {
        return collections.isStale(collection);
    }

    /** Returns the problems of all rules, such as collections that cannot be resolved and alarms that always fail. */
    public List<RuleProblem> problems() {
        List<RuleProblem> all = new ArrayList<>(problems);
        ResolvedRules current = rules;
        if (current != null) {
            current.alarms()
                    .forEach((name, alarm) ->
                            alarm.problem().ifPresent(text -> all.add(new RuleProblem("alarms", name, text))));
            current.aggregates()
                    .resolved()
                    .forEach((name, aggregate) -> aggregate
                            .values()
                            .problem()
                            .ifPresent(text -> all.add(new RuleProblem("aggregates", name, text))));
        }
        return all;
    }

    /** Calls {@link #update(RuleSet, RuleTimes, long, Duration)} for rules that apply to publications of any age. */
    public boolean update(RuleSet document, Duration wait) throws WorldUnavailableException, InterruptedException {
        return update(document, RuleTimes.NONE, /* changedAt= */ 0, wait);
    }

    /**
     * Resolves the rules that are new or are affected by a change, and updates {@link #rules}. If the collections with
     * moving geofences have changed, waits until their positions are loaded. The first call leaves the
     * {@code members} of aggregates to the second.
     *
     * @param changedAt if the document is new, the time up to which the previous one applies, in epoch milliseconds; 0
     *     if it applies no longer
     * @param wait the maximum time to wait for a change of the world model if the rules are unchanged
     * @return false if nothing was updated, because these rules were superseded meanwhile
     * @throws WorldUnavailableException if the world model cannot be read. The rules then stay unchanged, and the next
     *     call tries again.
     */
    public boolean update(RuleSet document, RuleTimes times, long changedAt, Duration wait)
            throws WorldUnavailableException, InterruptedException {
        boolean isResolved = resolve(document, times, changedAt, wait, () -> isSuperseded.test(document));
        hasUpdated |= isResolved;
        return isResolved;
    }

    /**
     * Like {@link #update(RuleSet, RuleTimes, long, Duration)}, for a version that has been replaced before the tracker
     * has started. Call it for each such version, oldest first, and before the first update.
     *
     * @param newest the current rules, whose change cancels the call
     */
    public boolean resolveReplaced(RuleSet document, RuleTimes times, long changedAt, RuleSet newest)
            throws WorldUnavailableException, InterruptedException {
        return resolve(document, times, changedAt, Duration.ZERO, () -> isSuperseded.test(newest));
    }

    /** Releases the earlier versions that have ended before a time, in epoch milliseconds. */
    public void dropReplacedBefore(long time) {
        ResolvedRules current = rules();
        rules = current.withReplaced(
                current.replaced().stream().filter(each -> each.until() >= time).toList());
    }

    private boolean resolve(
            RuleSet document, RuleTimes times, long changedAt, Duration wait, BooleanSupplier isCanceled)
            throws WorldUnavailableException, InterruptedException {
        ResolvedRules before = rules;
        boolean isNewDocument = before == null || !before.geofences().document().equals(document);
        if (worldVersion < 0) {
            worldVersion = world.version();
        }
        List<WorldChange> changes = world.awaitChanges(worldVersion, isNewDocument ? Duration.ZERO : wait);
        // The members of aggregates can take a minute, which must not delay the events after a start.
        Map<String, Definition<PlaceMembers>> places = hasUpdated ? placesOf(document) : Map.of();
        entities.apply(changes);
        if (!collections.update(fixedCollectionsOf(document), changes, isCanceled)
                || !silenceRules.update(entitiesOf(document), changes, isCanceled)
                || !memberships.update(places, changes, isCanceled)) {
            return false;
        }
        Map<String, GeofenceCollection> geofences =
                Map.copyOf(Maps.transformValues(collections.members(), CollectionDefinition.Loaded::geofences));
        Map<String, Set<String>> members = silenceRules.members();
        Map<String, Aggregate> aggregates = aggregatesOf(document, geofences, before);
        long epoch = 0;
        if (before != null) {
            boolean isSame = !isNewDocument
                    && before.geofences().collections().equals(geofences)
                    && before.members().equals(members)
                    && before.aggregates().resolved().equals(aggregates)
                    && changesOfRead == entities.changesOfRead();
            epoch = before.epoch() + (isSame ? 0 : 1);
        }
        MovingEntities moving = followMoving(
                document,
                before == null ? MovingEntities.NONE : before.geofences().moving());
        changes.forEach(change -> worldVersion = change.version());
        changesOfRead = entities.changesOfRead();
        updateProblems(moving, document, aggregates);
        CollectionRules next = new CollectionRules(document, geofences, moving, /* pending= */ Set.of());
        rules = new ResolvedRules(
                next,
                members,
                new Aggregates(document, aggregates),
                alarmsOf(document, before),
                times,
                entities,
                epoch,
                before == null ? List.of() : isNewDocument ? replaced(before, changedAt, next) : before.replaced());
        return true;
    }

    /** Returns the earlier versions after a change of the document. */
    private List<ReplacedRules> replaced(ResolvedRules before, long changedAt, CollectionRules next) {
        if (!before.geofences().moving().rules().equals(next.moving().rules())) {
            // The tracker reads positions only for the moving geofences of the current rules.
            return List.of();
        }
        List<ReplacedRules> all = new ArrayList<>(before.replaced());
        if (changedAt > 0 && before.geofences().areStored()) {
            all.add(new ReplacedRules(before.withReplaced(List.of()), changedAt));
        }
        List<ReplacedRules> kept =
                ReplacedRules.newestWithin(maxGeofences, all, next.collections().values());
        if (kept.size() < all.size()) {
            LOG.warn("Cannot keep all earlier versions of the rules in memory, so newer rules apply to any backlog");
        }
        return kept;
    }

    /**
     * Copies the world model if the current rules read entities from it; see {@link WorldEntities#copy}. This is not a
     * part of {@link #update}, so that new rules need not wait for the copy.
     */
    public void copyWorld() throws WorldUnavailableException {
        RuleSet document = rules().geofences().document();
        if (document.readsWorld()) {
            entities.copy(() -> isSuperseded.test(document));
        }
    }

    private static Map<String, Definition<CollectionDefinition.Loaded>> fixedCollectionsOf(RuleSet document) {
        Map<String, Definition<CollectionDefinition.Loaded>> definitions = new LinkedHashMap<>();
        for (CollectionRule rule : document.collections()) {
            if (!rule.isMoving()) {
                definitions.put(rule.name(), CollectionDefinition.of(rule, document.alarms()));
            }
        }
        return definitions;
    }

    private static Map<String, Definition<Set<String>>> entitiesOf(RuleSet document) {
        Map<String, Definition<Set<String>>> definitions = new LinkedHashMap<>();
        for (SilenceRule rule : document.silenceRules()) {
            if (rule.entities() != null) {
                definitions.put(rule.name(), new EntityIds(rule.entities()));
            }
        }
        return definitions;
    }

    private static Map<String, Definition<PlaceMembers>> placesOf(RuleSet document) {
        Map<String, Definition<PlaceMembers>> definitions = new LinkedHashMap<>();
        for (AggregateRule rule : document.aggregates()) {
            if (rule.places() != null && rule.members() != null) {
                definitions.put(rule.name(), new Places(rule.places(), rule.members()));
            }
        }
        return definitions;
    }

    private Map<String, Aggregate> aggregatesOf(
            RuleSet document, Map<String, GeofenceCollection> geofences, @Nullable ResolvedRules before) {
        Map<String, PlaceMembers> resolved = memberships.members();
        Map<String, Aggregate> aggregates = new LinkedHashMap<>();
        for (AggregateRule rule : document.aggregates()) {
            PlaceMembers membership = resolved.get(rule.name());
            GeofenceCollection collection = rule.collection() == null ? null : geofences.get(rule.collection());
            // An unchanged aggregate keeps its record of failures.
            Aggregate last =
                    before == null ? null : before.aggregates().resolved().get(rule.name());
            MemberValues values = last != null && last.rule().equals(rule) ? last.values() : new MemberValues(rule);
            if (membership != null) {
                aggregates.put(rule.name(), new Aggregate(values, membership.places(), membership));
            } else if (collection != null && collection.ids().size() <= PlaceMembers.MAX_PLACES) {
                aggregates.put(rule.name(), new Aggregate(values, collection.ids(), null));
            }
        }
        return aggregates;
    }

    private MovingEntities followMoving(RuleSet document, MovingEntities before) throws InterruptedException {
        List<CollectionRule> wanted =
                document.collections().stream().filter(CollectionRule::isMoving).toList();
        return before.rules().equals(wanted) ? before : positions.follow(wanted);
    }

    private void updateProblems(MovingEntities moving, RuleSet document, Map<String, Aggregate> aggregates) {
        List<RuleProblem> current = new ArrayList<>(collections.problems());
        // Waiting for the first position is normal after each start, so it is shown but not logged.
        List<RuleProblem> waiting = new ArrayList<>();
        for (MovingGeofences collection : moving.collections()) {
            String warning = collection.warning();
            if (!warning.isEmpty()) {
                (collection.size() == 0 ? waiting : current)
                        .add(new RuleProblem("collections", collection.rule().name(), warning));
            }
        }
        current.addAll(silenceRules.problems());
        current.addAll(memberships.problems());
        for (AggregateRule rule : document.aggregates()) {
            if (rule.collection() != null && !aggregates.containsKey(rule.name())) {
                String problem = "needs a resolved collection of at most " + PlaceMembers.MAX_PLACES + " geofences";
                current.add(new RuleProblem("aggregates", rule.name(), problem));
            }
        }
        document.alarms()
                .forEach(rule -> unknownAggregate(rule.topic(), document)
                        .ifPresent(problem -> current.add(new RuleProblem("alarms", rule.name(), problem))));
        document.history()
                .forEach(rule -> unknownAggregate(rule.topic(), document)
                        .ifPresent(problem -> current.add(new RuleProblem("history", rule.name(), problem))));
        current.stream().filter(each -> !problems.contains(each)).forEach(each -> LOG.warn("The rule {}", each));
        current.addAll(waiting);
        problems = current;
    }

    /** Returns a problem if a topic filter is meant for the results of an aggregate, but cannot match any. */
    private static Optional<String> unknownAggregate(TopicFilter topic, RuleSet document) {
        if (!TrackerTopics.isAggregate(topic.value())) {
            return Optional.empty();
        }
        String[] levels =
                topic.value().substring(TrackerTopics.AGGREGATES.length()).split("/", 2);
        boolean canMatch = document.aggregates().stream()
                .anyMatch(rule -> levels[0].equals("#")
                        || (levels.length == 2 && (levels[0].equals("+") || levels[0].equals(rule.name()))));
        return canMatch
                ? Optional.empty()
                : Optional.of("selects no result of any aggregate; expected 'topic' to match "
                        + TrackerTopics.AGGREGATES + "<aggregate>/<place id>");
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
}
