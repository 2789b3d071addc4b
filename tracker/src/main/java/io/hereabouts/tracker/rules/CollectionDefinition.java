package io.hereabouts.tracker.rules;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.Distance;
import io.hereabouts.schemas.expression.AlarmCondition;
import io.hereabouts.tracker.geofence.GeofenceCollection;
import io.hereabouts.tracker.geofence.GeofenceCollection.Member;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.util.ArrayList;
import java.util.List;

/**
 * Turns the entities that a collection with fixed geofences selects into a {@link GeofenceCollection}. Immutable.
 *
 * @param isReadByAlarms whether an alarm reads the properties of the geofences
 * @param requiredByAlarms the properties without which the condition of an alarm fails, in alphabetical order
 */
record CollectionDefinition(CollectionRule rule, boolean isReadByAlarms, List<String> requiredByAlarms)
        implements RuleNeighborhoods.Definition<GeofenceCollection> {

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
    public RuleNeighborhoods.Members<GeofenceCollection> load(
            WorldModel world, Resolution resolution, RuleNeighborhoods.Update<GeofenceCollection> update)
            throws WorldUnavailableException {
        List<Member> members = new ArrayList<>();
        List<PhysicalEntity> firstOmitted = new ArrayList<>();
        int[] omitted = {0};
        world.entities(resolution.selected(), entity -> {
            double distance = rule.distance().metersFor(entity);
            if (Member.canBeGeofence(entity, distance)) {
                members.add(new Member(rule, entity, distance, isReadByAlarms));
            } else if (omitted[0]++ == 0) {
                firstOmitted.add(entity);
            }
        });
        String warning = omitted[0] == 0
                ? missingProperty(members)
                : "omits " + omitted[0] + " of its entities, such as "
                        + firstOmitted.get(0).id() + ", because " + whyOmitted(rule.distance(), firstOmitted.get(0));
        return new RuleNeighborhoods.Members<>(new GeofenceCollection(rule, members), members.size(), warning);
    }

    private String missingProperty(List<Member> members) {
        for (String name : requiredByAlarms) {
            List<Member> lacking = members.stream()
                    .filter(member -> !member.allProperties().containsKey(name))
                    .toList();
            if (!lacking.isEmpty()) {
                return "lacks the property '" + name + "', which an alarm needs, in " + lacking.size()
                        + " of its geofences, such as " + lacking.get(0).id();
            }
        }
        return rule.properties().stream()
                .filter(name ->
                        members.stream().noneMatch(member -> member.properties().containsKey(name)))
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
