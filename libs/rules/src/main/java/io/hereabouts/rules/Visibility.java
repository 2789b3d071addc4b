package io.hereabouts.rules;

import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.rules.event.CollectionRule;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The part of the latest state or of the history that a reader may see. Immutable.
 *
 * <p>A visit, an event or an alarm of a visible entity can name a second entity as its geofence. A fixed geofence
 * belongs to the world model, which all readers share. A moving geofence is somebody's vehicle, and an encounter
 * reveals where that vehicle was. The encounter is therefore visible only if both entities are.
 *
 * @param rulesAtPlaces the names of the collections and alarms whose geofences are fixed. The geofences of any other
 *     rule count as moving, even if the rule has been removed.
 */
public record Visibility(EntityScope entities, Set<String> rulesAtPlaces) {

    public static final Visibility ALL = new Visibility(EntityScope.ALL, Set.of());

    public Visibility {
        rulesAtPlaces = Set.copyOf(rulesAtPlaces);
    }

    public static Visibility of(EntityScope entities, RuleSet rules) {
        Set<String> fixed = new HashSet<>();
        Set<String> moving = new HashSet<>();
        for (CollectionRule collection : rules.collections()) {
            (collection.isMoving() ? moving : fixed).add(collection.name());
        }
        Set<String> atPlaces = new HashSet<>(fixed);
        for (AlarmRule alarm : rules.alarms()) {
            if (alarm.collection() != null) {
                (fixed.contains(alarm.collection()) ? atPlaces : moving).add(alarm.name());
            }
        }
        // An alarm can have the name of a collection.
        atPlaces.removeAll(moving);
        return new Visibility(entities, atPlaces);
    }

    public boolean isAll() {
        return entities.isAll();
    }

    /**
     * Returns whether a visit, an event or an alarm of a visible entity is visible too.
     *
     * @param geofence null if there is none
     */
    public boolean shows(String rule, @Nullable String geofence) {
        return geofence == null || entities.contains(geofence) || rulesAtPlaces.contains(rule);
    }
}
