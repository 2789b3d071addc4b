package io.hereabouts.tracker.rules;

import io.hereabouts.rules.store.RuleTimes;
import io.hereabouts.tracker.aggregate.Aggregates;
import io.hereabouts.tracker.alarm.Alarm;
import io.hereabouts.tracker.geofence.CollectionRules;
import io.hereabouts.tracker.world.WorldEntities;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The rules with their geofences and members, as they apply at one moment. Immutable, except that moving geofences move
 * without a new epoch.
 *
 * @param members the entity ids of each silence rule with {@code entities}, by its name. A rule is missing until it has
 *     been resolved once.
 * @param alarms the alarms by name, in the order of the document
 * @param times when the rules were added
 * @param world what the alarms need to know about entities, which always follows the newest world version
 * @param epoch a number that increases with each change that can affect stored entities: new rules, or a change of
 *     a collection's geofences, or of the members of a silence rule or an aggregate
 * @param replaced the earlier versions that a backlog may still need, oldest first
 */
public record ResolvedRules(
        CollectionRules geofences,
        Map<String, Set<String>> members,
        Aggregates aggregates,
        Map<String, Alarm> alarms,
        RuleTimes times,
        WorldEntities world,
        long epoch,
        List<ReplacedRules> replaced) {

    ResolvedRules withReplaced(List<ReplacedRules> versions) {
        return new ResolvedRules(geofences, members, aggregates, alarms, times, world, epoch, versions);
    }

    public boolean hasAggregates() {
        return !aggregates.document().aggregates().isEmpty();
    }

    /** Returns whether an entity is among the {@code entities} of a silence rule. */
    public boolean isMember(String entity) {
        return members.values().stream().anyMatch(ids -> ids.contains(entity));
    }
}
