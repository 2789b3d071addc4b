package io.hereabouts.schemas.mqtt;

import io.hereabouts.model.geofence.Region;
import io.hereabouts.schemas.avro.Publication;

/**
 * The MQTT topic names that have a special meaning for the tracker. No client, replay or source can publish to a name
 * that begins with {@code $}, and the topic filter {@code #} does not match such a name (MQTT 5.0 §4.7.2).
 */
public final class TrackerTopics {

    /** The prefix of the topic name of every event, as in {@code $hereabouts/events/customers/enter/site/12}. */
    public static final String EVENTS = "$hereabouts/events/";

    /**
     * The topic name of a publication that makes the tracker delete the state of the entity in the Kafka key. With the
     * key {@code Keys.forgetPrefix()}, the publication applies to all entities whose id begins with its payload.
     */
    public static final String FORGET = "$hereabouts/forget";

    /**
     * The publisher of a {@link #FORGET} by which a tracker reports that it has deleted an entity at the event time,
     * because the entity has expired, or after an {@link ItemRemoval}. The report goes through {@code events} to
     * {@code publications}. There it can follow the return of the entity, so it ends nothing after its event time.
     */
    public static final String EXPIRY_PUBLISHER = "$hereabouts/expiry";

    /**
     * The topic name of a request like {@link #FORGET} that also erases the recorded history. The tracker passes the
     * request on to the Kafka topic {@code events}, so that it follows the last events of the forgotten entities. In
     * that copy, the event time is the time at which Kafka stored the request.
     */
    public static final String ERASE = "$hereabouts/erase";

    /**
     * The member that is true in the payloads of the events that end the visits and alarms of an erased entity. These
     * events can follow the request, so the recorder must skip them.
     */
    public static final String ERASED = "erased";

    /**
     * The prefix that replaces {@link #EVENTS} in an enter or exit that its collection does not detect. Such a record
     * stays in the Kafka topic {@code events}, where only the recorder uses it, to store complete visits.
     */
    public static final String VISITS = "$hereabouts/visits/";

    /**
     * The prefix of the topic names of the test messages that the command {@code doctor} sends. The tracker ignores
     * them.
     */
    public static final String DOCTOR = "hereabouts-doctor/";

    /**
     * The prefix of the topic name of each result of an aggregate, as in {@code $hereabouts/aggregates/flow/road/7}.
     */
    public static final String AGGREGATES = "$hereabouts/aggregates/";

    /**
     * The handle with which routers deliver a {@link #FORGET} or an {@link #ERASE} to the edges that may detect events.
     * No publication matches this region, so no subscriber gets the request itself.
     */
    public static final long FORGET_HANDLE = Region.NOWHERE.id().handle();

    /** The user property in which a router tells edges the number of partitions, for a request with a prefix. */
    public static final String PARTITIONS = "partitions";

    private TrackerTopics() {}

    /** Returns whether a topic name is {@link #FORGET} or {@link #ERASE}. */
    public static boolean forgets(String topic) {
        return topic.equals(FORGET) || topic.equals(ERASE);
    }

    /** Returns whether a publication reports the expiry of an entity; see {@link #EXPIRY_PUBLISHER}. */
    public static boolean isExpiry(Publication publication) {
        return publication.getTopic().equals(FORGET)
                && publication.getPublisher().equals(EXPIRY_PUBLISHER);
    }

    public static boolean isAggregate(String topic) {
        return topic.startsWith(AGGREGATES);
    }

    /** Returns whether a topic name or a topic filter begins with {@link #EVENTS} or {@link #AGGREGATES}. */
    public static boolean isPublished(String topic) {
        return isEvent(topic) || isAggregate(topic);
    }

    /** Percent-encodes the wildcards in an id, which MQTT forbids in a topic name, and the percent sign itself. */
    public static String escape(String id) {
        return id.replace("%", "%25").replace("+", "%2B").replace("#", "%23");
    }

    public static boolean isEvent(String topic) {
        return topic.startsWith(EVENTS);
    }

    /**
     * Returns whether a valid topic filter may match the tracker's events or aggregates. That is the case if it
     * begins with one of their prefixes, or has a wildcard in its second level, as {@code $hereabouts/#} does.
     */
    public static boolean mayMatchPublished(String topicFilter) {
        return isPublished(topicFilter)
                || topicFilter.equals("$hereabouts/#")
                || topicFilter.startsWith("$hereabouts/+/");
    }
}
