package io.hereabouts.schemas.mqtt;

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
     * The topic name of a request like {@link #FORGET} that also erases the recorded history. The tracker passes the
     * request on to the Kafka topic {@code events}, so that it follows the last events of the forgotten entities. In
     * that copy, the event time is the time at which Kafka stored the request.
     */
    public static final String ERASE = "$hereabouts/erase";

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

    private TrackerTopics() {}

    public static boolean isEvent(String topic) {
        return topic.startsWith(EVENTS);
    }

    /**
     * Returns whether a valid topic filter may match the tracker's events. That is the case if it begins with
     * {@link #EVENTS}, or has a wildcard in place of the level {@code events}, as {@code $hereabouts/#} does.
     */
    public static boolean mayMatchEvents(String topicFilter) {
        return isEvent(topicFilter) || topicFilter.equals("$hereabouts/#") || topicFilter.startsWith("$hereabouts/+/");
    }
}
