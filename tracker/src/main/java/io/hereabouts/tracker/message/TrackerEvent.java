package io.hereabouts.tracker.message;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.OpenAlarm;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An event about an entity, with the topic name and the JSON payload that subscribers receive. Times are epoch
 * milliseconds.
 *
 * @param collection the name of the geofence's collection; empty if the event has no geofence
 * @param geofence the entity id of the geofence; empty if the event has none
 * @param fix the location of the entity; null if it has never reported one
 */
public record TrackerEvent(
        EventKind kind,
        String rule,
        String collection,
        String geofence,
        String topic,
        long time,
        @Nullable StateFix fix,
        ObjectNode payload) {

    /** The member of the payload that says why an event has happened, if that is not the usual cause. */
    public static final String REASON = "reason";

    public static final String CHANGED = "changed";
    public static final String REMOVED = "removed";
    public static final String STALE = "stale";

    /** The member of the payload that is true if a replayed fix has caused the event. */
    public static final String REPLAYED = "replayed";

    /** The client id that is recorded as the publisher of every event. */
    public static final String PUBLISHER = "hereabouts-tracker";

    /**
     * Creates an event at a geofence, such as {@code enter}. A {@code cross} event has no visit, so in that case
     * {@code visit} only supplies the id and the properties of the geofence.
     */
    public static TrackerEvent atGeofence(
            Event event, String entity, String collection, CollectionVisit visit, long time, StateFix fix) {
        EventKind kind = EventKind.valueOf(event.name());
        ObjectNode payload = payloadOf(kind.toString(), entity)
                .put("geofence", visit.getGeofence())
                .put("collection", collection)
                .put("rule", collection)
                .put("time", Timestamps.format(time));
        if (event != Event.CROSS) {
            payload.put("since", Timestamps.format(visit.getSince()));
        }
        addLocation(payload, fix);
        new TreeMap<>(visit.getProperties()).forEach(payload.putObject("properties")::put);
        String topic =
                TrackerTopics.EVENTS + collection + "/" + event + "/" + TrackerTopics.escape(visit.getGeofence());
        return new TrackerEvent(kind, collection, collection, visit.getGeofence(), topic, time, fix, payload);
    }

    /** Creates an event whose topic name has no geofence, such as {@code silent}. */
    public static TrackerEvent ofRule(
            EventKind kind, String entity, String rule, long since, long time, @Nullable StateFix fix) {
        ObjectNode payload = payloadOf(kind.toString(), entity)
                .put("rule", rule)
                .put("time", Timestamps.format(time))
                .put("since", Timestamps.format(since));
        addLocation(payload, fix);
        return new TrackerEvent(kind, rule, "", "", TrackerTopics.EVENTS + rule + "/" + kind, time, fix, payload);
    }

    /** Creates a {@code raised} or {@code cleared} event from the alarm as it was before the event. */
    public static TrackerEvent ofAlarm(
            EventKind kind, String entity, String rule, OpenAlarm alarm, long time, @Nullable StateFix fix) {
        TrackerEvent event = ofRule(kind, entity, rule, alarm.getSince(), time, fix);
        if (alarm.getGeofence().isEmpty()) {
            return event;
        }
        event.payload.put("geofence", alarm.getGeofence()).put("collection", alarm.getCollection());
        new TreeMap<>(alarm.getProperties()).forEach(event.payload.putObject("properties")::put);
        return new TrackerEvent(
                kind, rule, alarm.getCollection(), alarm.getGeofence(), event.topic, time, fix, event.payload);
    }

    private static ObjectNode payloadOf(String name, String entity) {
        return JsonNodeFactory.instance.objectNode().put("event", name).put("entity", entity);
    }

    private static void addLocation(ObjectNode payload, @Nullable StateFix fix) {
        if (fix != null) {
            payload.putArray("location").add(fix.getLon()).add(fix.getLat());
        }
    }

    /** Returns this event with a topic name below {@link TrackerTopics#VISITS}, which nobody receives. */
    public TrackerEvent onlyForHistory() {
        String unpublished = TrackerTopics.VISITS + topic.substring(TrackerTopics.EVENTS.length());
        return isPublished()
                ? new TrackerEvent(kind, rule, collection, geofence, unpublished, time, fix, payload)
                : this;
    }

    /** Returns what is left of an event that is not published again. The history corrects the time of its visit. */
    List<TrackerEvent> withdrawn() {
        return kind == EventKind.ENTER || kind == EventKind.EXIT ? List.of(onlyForHistory()) : List.of();
    }

    /**
     * Marks this event as late, and returns it.
     *
     * @param until the time of the next message, which had already arrived
     */
    public TrackerEvent markLate(long until) {
        payload.put("late", true).put("until", Timestamps.format(until));
        return this;
    }

    /** Removes the mark of {@link #markLate}, because the event still holds in the present. */
    public void markPresent() {
        payload.remove(List.of("late", "until"));
    }

    boolean isLateUntil(long until) {
        return payload.path("until").asText().equals(Timestamps.format(until));
    }

    /** Applies a step to each item, and returns all events in order. Allocates no list unless there are events. */
    public static <T> List<TrackerEvent> ofEach(Iterable<T> items, Function<T, List<TrackerEvent>> step) {
        List<TrackerEvent> all = List.of();
        for (T item : items) {
            List<TrackerEvent> caused = step.apply(item);
            if (!caused.isEmpty()) {
                all = all.isEmpty() ? new ArrayList<>() : all;
                all.addAll(caused);
            }
        }
        return all;
    }

    public static List<TrackerEvent> concat(List<TrackerEvent> first, List<TrackerEvent> second) {
        return first.isEmpty()
                ? second
                : Stream.concat(first.stream(), second.stream()).toList();
    }

    public boolean isPublished() {
        return TrackerTopics.isEvent(topic);
    }

    public boolean isReplayed() {
        return payload.has(REPLAYED);
    }

    /**
     * Returns the event as a publication at QoS 1 that never expires. A replayed event is marked as such.
     *
     * @param replay the {@link ReplayId} for a replayed event
     */
    public Publication toPublication(UserPropertyNames names, String replay) {
        // The id need not be reproducible, because the transaction that writes an event commits at most once.
        String publicationId = UUID.randomUUID().toString().replace("-", "");
        return new Publication(
                topic,
                fix == null ? null : new LonLat(fix.getLon(), fix.getLat(), fix.getAccuracy(), /* shown= */ true, null),
                /* geofence= */ null,
                publicationId,
                PUBLISHER,
                /* edge= */ "",
                /* qos= */ 1,
                /* retain= */ false,
                time,
                /* messageExpiryInterval= */ null,
                /* payloadFormatIndicator= */ 1,
                "application/json",
                /* responseTopic= */ null,
                /* correlationData= */ null,
                isReplayed() ? ReplayedProperty.marks(replay, names) : List.of(),
                StandardCharsets.UTF_8.encode(payload.toString()));
    }
}
