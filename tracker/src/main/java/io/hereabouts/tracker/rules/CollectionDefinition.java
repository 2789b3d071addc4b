package io.hereabouts.tracker.rules;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.layered.LayeredMap;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.Distance;
import io.hereabouts.schemas.expression.AlarmCondition;
import io.hereabouts.tracker.geofence.GeofenceCollection;
import io.hereabouts.tracker.geofence.GeofenceCollection.Member;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Turns the entities that a collection with fixed geofences selects into a {@link GeofenceCollection}. Immutable.
 *
 * @param isReadByAlarms whether an alarm reads the properties of the geofences
 * @param requiredByAlarms the properties without which the condition of an alarm fails, in alphabetical order
 */
record CollectionDefinition(CollectionRule rule, boolean isReadByAlarms, List<String> requiredByAlarms)
        implements RuleNeighborhoods.Definition<CollectionDefinition.Loaded> {

    /**
     * The geofences, and what is needed to apply a change to them.
     *
     * @param omitted the selected entities that cannot be geofences
     * @param propertyCounts the number of geofences with each property that the rule copies or an alarm requires
     */
    record Loaded(
            GeofenceCollection geofences,
            LayeredMap<EntityId, PhysicalEntity> omitted,
            Map<String, Integer> propertyCounts,
            IncrementalResolution resolution) {

        int selected() {
            return geofences.ids().size() + omitted.size();
        }
    }

    static CollectionDefinition of(CollectionRule rule, List<AlarmRule> alarms) {
        List<AlarmCondition> conditions = alarms.stream()
                .flatMap(alarm -> alarm.conditionsOn(rule.name()))
                .toList();
        List<String> required = conditions.stream()
                .flatMap(condition -> condition.requiredProperties().stream())
                .distinct()
                .sorted()
                .toList();
        return new CollectionDefinition(rule, !conditions.isEmpty(), required);
    }

    @Override
    public NeighborhoodDescriptor descriptor() {
        return rule.descriptor();
    }

    @Override
    public RuleNeighborhoods.Members<Loaded> load(
            WorldModel world, Resolution resolution, RuleNeighborhoods.Update<Loaded> update)
            throws WorldUnavailableException {
        List<Member> members = new ArrayList<>();
        List<PhysicalEntity> omitted = new ArrayList<>();
        world.entities(resolution.selected(), entity -> addTo(members, omitted, entity));
        return withWarning(new Loaded(
                new GeofenceCollection(rule, members),
                LayeredMap.of(omitted, PhysicalEntity::id),
                countProperties(Map.of(), members, List.of()),
                IncrementalResolution.of(descriptor(), resolution)));
    }

    @Override
    public Optional<RuleNeighborhoods.Members<Loaded>> patch(
            WorldModel world, Loaded before, List<WorldChange> changes, int free) throws WorldUnavailableException {
        return before.resolution
                .after(changes, world, before.selected())
                .map(difference -> apply(difference, before))
                // Only a whole resolution explains why a collection is empty or too large.
                .filter(after -> after.selected() > 0 && after.selected() <= free)
                .map(this::withWarning);
    }

    private Loaded apply(IncrementalResolution.Difference difference, Loaded before) {
        List<Member> added = new ArrayList<>();
        List<PhysicalEntity> omitted = new ArrayList<>();
        difference.selected().forEach(entity -> addTo(added, omitted, entity));
        List<Member> removed = before.geofences.members(
                difference.changed().stream().map(EntityId::value).toList());
        return new Loaded(
                before.geofences.with(added, removed),
                before.omitted.with(omitted, before.omitted.getAll(difference.changed())),
                countProperties(before.propertyCounts, added, removed),
                before.resolution);
    }

    private void addTo(List<Member> members, List<PhysicalEntity> omitted, PhysicalEntity entity) {
        double distance = rule.distance().metersFor(entity);
        if (Member.canBeGeofence(entity, distance)) {
            members.add(new Member(rule, entity, distance, isReadByAlarms));
        } else {
            omitted.add(entity);
        }
    }

    private Map<String, Integer> countProperties(
            Map<String, Integer> before, List<Member> added, List<Member> removed) {
        Map<String, Integer> counts = new HashMap<>();
        Stream.concat(requiredByAlarms.stream(), rule.properties().stream())
                .forEach(name ->
                        counts.put(name, before.getOrDefault(name, 0) + count(name, added) - count(name, removed)));
        return counts;
    }

    private static int count(String property, List<Member> members) {
        return (int) members.stream().filter(member -> has(member, property)).count();
    }

    private static boolean has(Member member, String property) {
        return member.allProperties().containsKey(property)
                || member.properties().containsKey(property);
    }

    private RuleNeighborhoods.Members<Loaded> withWarning(Loaded loaded) {
        String warning = loaded.omitted
                .values()
                .min(Comparator.comparing(PhysicalEntity::id))
                .map(first -> "omits " + loaded.omitted.size() + " of its entities, such as " + first.id()
                        + ", because " + whyOmitted(rule.distance(), first))
                .orElseGet(() -> missingProperty(loaded));
        return new RuleNeighborhoods.Members<>(loaded, loaded.geofences.ids().size(), warning);
    }

    private String missingProperty(Loaded loaded) {
        for (String name : requiredByAlarms) {
            int lacking = loaded.geofences.ids().size() - loaded.propertyCounts.getOrDefault(name, 0);
            if (lacking > 0) {
                String first = loaded.geofences
                        .members()
                        .filter(member -> !has(member, name))
                        .map(Member::id)
                        .min(Comparator.naturalOrder())
                        .orElseThrow();
                return "lacks the property '" + name + "', which an alarm needs, in " + lacking
                        + " of its geofences, such as " + first;
            }
        }
        return rule.properties().stream()
                .filter(name -> loaded.propertyCounts.getOrDefault(name, 0) == 0)
                .sorted()
                .map(name -> "copies the property '" + name + "', which none of its geofences has")
                .findFirst()
                .orElse("");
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
