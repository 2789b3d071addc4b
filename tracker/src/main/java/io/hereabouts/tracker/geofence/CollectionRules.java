package io.hereabouts.tracker.geofence;

import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.StrayRule;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.TrackerEvent;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules for geofence collections, with their geofences. Immutable, except for the positions in {@code moving}.
 *
 * @param collections the collections with fixed geofences by name. A collection is missing until it has been resolved.
 * @param pending the names of the collections that begin no track yet, because the publications are from before them
 */
public record CollectionRules(
        RuleSet document, Map<String, GeofenceCollection> collections, MovingEntities moving, Set<String> pending) {

    public CollectionRules withPending(Set<String> names) {
        return names.equals(pending) ? this : new CollectionRules(document, collections, moving, names);
    }

    /** Returns the events {@code enter} and {@code exit} that collections do not detect, such as {@code sites/exit}. */
    public List<String> undetectedEdges() {
        return document.collections().stream()
                .flatMap(rule -> Stream.of(Event.ENTER, Event.EXIT)
                        .filter(event -> !rule.detection().events().contains(event))
                        .map(event -> rule.name() + "/" + event))
                .toList();
    }

    /** Returns whether the rules define a collection with this name, even if it has not been resolved yet. */
    private boolean definesCollection(String name) {
        return collectionRule(name) != null;
    }

    public @Nullable CollectionRule collectionRule(String name) {
        for (CollectionRule rule : document.collections()) {
            if (rule.name().equals(name)) {
                return rule;
            }
        }
        return null;
    }

    /**
     * Returns the rule for a fix on a topic name. An entity has one position, so the lowest speed of the collections
     * that test the fix applies to all. If none does, the fix can cause no event, and need not wait.
     *
     * @param tracks the entity's tracks, whose visits a fix on any topic name can end
     */
    public StrayRule strayRule(String topic, List<CollectionTrack> tracks) {
        double maxSpeed = StrayRule.OFF.maxSpeed();
        for (CollectionRule rule : document.collections()) {
            if (rule.topic().matches(topic) || hasTrack(tracks, rule.name())) {
                maxSpeed = Math.min(maxSpeed, StrayRule.of(rule.detection()).maxSpeed());
            }
        }
        return new StrayRule(maxSpeed);
    }

    private static boolean hasTrack(List<CollectionTrack> tracks, String collection) {
        for (CollectionTrack track : tracks) {
            if (track.getCollection().equals(collection)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the number of geofences in a collection; 0 if it has not been resolved. */
    public int sizeOf(String collection) {
        GeofenceCollection fixed = collections.get(collection);
        MovingGeofences moved = moving.collection(collection);
        return fixed != null ? fixed.size() : moved != null ? moved.size() : 0;
    }

    /** Returns the properties of a geofence for the conditions of alarms; null if there is no such geofence. */
    public @Nullable Map<String, String> propertiesOf(String collection, String geofence) {
        GeofenceCollection fixed = collections.get(collection);
        if (fixed != null) {
            GeofenceCollection.Member member = fixed.member(geofence);
            return member == null ? null : member.allProperties();
        }
        MovingGeofences moved = moving.collection(collection);
        return moved == null || moved.isRemoved(geofence) ? null : Map.of();
    }

    /**
     * Returns a visit for each geofence of a collection that covers a location, or null unless the collection has fixed
     * geofences and is resolved.
     */
    public @Nullable List<CollectionVisit> visitsAt(String collection, Location location) {
        GeofenceCollection fixed = collections.get(collection);
        return fixed == null
                ? null
                : fixed.candidates(null, location).stream()
                        .distinct()
                        .filter(member -> member.area().covers(location))
                        .map(member -> new CollectionVisit(
                                member.id(), /* since= */ 0L, /* millis= */ 0L, member.properties()))
                        .toList();
    }

    /**
     * Copies the fields that each collection names from a message into the events that its fix has caused. A message
     * outside the collection's topic filter can cause an exit, but its payload is not meant for the subscribers.
     */
    public void addPayloadFields(List<TrackerEvent> events, MessageContent message) {
        for (TrackerEvent event : events) {
            CollectionRule rule = collectionRule(event.collection());
            if (rule != null
                    && isAt(event, message.report().fix())
                    && event.isPublished()
                    && rule.topic().matches(message.report().topic())
                    && !event.payload().has(TrackerEvent.REASON)) {
                message.payload().addFieldsTo(event, rule.payload());
            }
        }
    }

    /** Returns whether an event has the location of a fix. A late fix can also settle an earlier gap. */
    private static boolean isAt(TrackerEvent event, @Nullable Fix fix) {
        StateFix at = event.fix();
        return fix != null && at != null && fix.location().equals(new Location(at.getLon(), at.getLat()));
    }

    /**
     * Returns whether any rules are stored. Without them, the tracker keeps the stored visits and timers, because a
     * lost Kafka topic must not cause an event for every parked vehicle.
     */
    public boolean areStored() {
        return !document.equals(RuleSet.NONE);
    }

    /** Returns whether a collection was removed from the rules, so that the visits to its geofences must end. */
    boolean hasRemoved(String collection) {
        return areStored() && !definesCollection(collection);
    }
}
