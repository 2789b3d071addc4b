package io.hereabouts.schemas.mqtt;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The names of the MQTT 5 user properties that Hereabouts uses, with the configured prefix. Each accessor documents the
 * packets in which its property appears. The {@link #reserved} properties are removed when a publisher sends them.
 * Immutable.
 */
public final class UserPropertyNames {

    /** The names without a prefix. */
    public static final UserPropertyNames DEFAULT = new UserPropertyNames("");

    /**
     * The name of the PUBACK and PUBREC property which says that the memory for retained messages is full. Its reason
     * code 0x97 also stands for temporary failures. The name has no prefix, because applications set no properties in
     * these packets.
     */
    public static final String RETAINED_FULL = "retained-full";

    /** The beginning of the names of internal user properties. */
    static final String INTERNAL = "$hereabouts/";

    private final String prefix;

    // These names are built once, because they are needed for every publication.
    private final String entity;
    private final String location;
    private final String eventTime;
    private final String replayed;
    private final String replayId;
    private final String will;
    private final String geofence;
    private final String neighborhoodId;
    private final String geofenceId;
    private final String publicationId;
    private final String detect;
    private final String messagesLost;
    private final List<String> reserved;

    /**
     * Creates the names with a prefix.
     *
     * @param prefix the setting {@code mqtt.property-prefix}, which is put before every name; may be empty
     * @throws IllegalArgumentException if the prefix contains white space or a control character
     */
    public UserPropertyNames(String prefix) {
        if (prefix.chars().anyMatch(c -> Character.isWhitespace(c) || Character.isISOControl(c))) {
            throw new IllegalArgumentException(
                    "mqtt.property-prefix is '" + prefix + "', expected no white space or control character");
        }
        this.prefix = prefix;
        this.entity = prefix + "entity";
        this.location = prefix + "location";
        this.eventTime = prefix + "event-time";
        this.replayed = prefix + "replayed";
        this.replayId = prefix + "replay-id";
        this.will = prefix + "will";
        this.geofence = prefix + "geofence";
        this.neighborhoodId = prefix + "neighborhood-id";
        this.geofenceId = prefix + "geofence-id";
        this.publicationId = prefix + "publication-id";
        this.detect = prefix + "detect";
        this.messagesLost = prefix + "messages-lost";
        this.reserved = List.of(neighborhoodId, geofenceId, publicationId, detect, kafkaTopic(), messagesLost);
    }

    public String prefix() {
        return prefix;
    }

    /** Returns the name of the PUBLISH property with the id of the physical entity that the message is about. */
    public String entity() {
        return entity;
    }

    /** Returns the name of the CONNECT and PUBLISH property with the location of the client or of the entity. */
    public String location() {
        return location;
    }

    /**
     * Returns the name of the PUBLISH property with the time at which something happened (RFC 3339), if that is not the
     * time of arrival. In a CONNECT, the value {@code always} requests this property on every message.
     */
    public String eventTime() {
        return eventTime;
    }

    /** Returns the name of the PUBLISH property that marks replayed history; see {@link ReplayedProperty}. */
    public String replayed() {
        return replayed;
    }

    /** Returns the name of the PUBLISH property with the {@link ReplayId} of a replayed message. */
    public String replayId() {
        return replayId;
    }

    /** Returns the name of the PUBLISH property whose value {@code true} marks the will of another broker's client. */
    public String will() {
        return will;
    }

    /**
     * Returns the name of the property with a geofence. In a SUBSCRIBE it is the area in which publishers must be, and
     * in a PUBLISH it is the area in which subscribers must be.
     */
    public String geofence() {
        return geofence;
    }

    /** Returns the name of the SUBSCRIBE property with a neighborhood descriptor in JSON. */
    public String neighborhood() {
        return prefix + "neighborhood";
    }

    /** Returns the name of the SUBSCRIBE property with a CEL expression that messages must satisfy. */
    public String contentFilter() {
        return prefix + "content-filter";
    }

    /**
     * Returns the name of the property for geofence events. In a SUBSCRIBE it lists the events, separated by commas. In
     * a PUBLISH to the client it has one event and the name of its subscription, such as {@code enter depot}.
     */
    public String detect() {
        return detect;
    }

    /** Returns the name of the SUBSCRIBE property with the seconds from the enter event to the dwell event. */
    public String dwell() {
        return prefix + "dwell";
    }

    /**
     * Returns the name of the SUBSCRIBE property with the meters by which a fix must be outside to cause an exit event.
     */
    public String hysteresis() {
        return prefix + "hysteresis";
    }

    /** Returns the name of the SUBSCRIBE property with the km/h above which a fix can be a stray fix. */
    public String maxSpeed() {
        return prefix + "max-speed";
    }

    /**
     * Returns the name of the property with the client's own name for a subscription, in SUBSCRIBE and UNSUBSCRIBE. A
     * PUBLISH to the client has this property once for each matching subscription.
     */
    public String neighborhoodId() {
        return neighborhoodId;
    }

    /** Returns the name of an alternative to {@link #neighborhoodId}, meant for geofences. The same rules apply. */
    public String geofenceId() {
        return geofenceId;
    }

    /**
     * Returns the name of the property, in a PUBLISH to the client, whose value is the same in all duplicates of a
     * publication. Clients can use it for deduplication.
     */
    public String publicationId() {
        return publicationId;
    }

    /**
     * Returns the name of the property, in a PUBLISH to the client, with the Kafka topic from which a source has read
     * the message. The property occurs once for each source that the message has passed through.
     */
    public String kafkaTopic() {
        return prefix + "kafka-topic";
    }

    /**
     * Returns the name of the property, in a PUBLISH to the client, with the number of messages that the session has
     * lost since the last such report.
     */
    public String messagesLost() {
        return messagesLost;
    }

    /**
     * Returns the name of the CONNECT property whose value {@code true} asks the edge to queue and deliver QoS 0
     * publications as if they had QoS 1.
     */
    public String upgradeQos() {
        return prefix + "upgrade-qos";
    }

    /** Returns the names of all properties of a PUBLISH that an edge acts on. */
    public List<String> setByPublishers() {
        return List.of(entity, location, eventTime, replayed, replayId, will, geofence);
    }

    /** Returns the names that publishers cannot set, because subscribers and sinks rely on Hereabouts to set them. */
    public List<String> reserved() {
        return reserved;
    }

    /**
     * Returns the name of the SUBACK property with the number of entities in the neighborhood. The name is not
     * reserved, so clients may use it in other packets.
     */
    public String entities() {
        return prefix + "entities";
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof UserPropertyNames that && prefix.equals(that.prefix);
    }

    @Override
    public int hashCode() {
        return prefix.hashCode();
    }

    /**
     * Returns whether a user property is only for the processes of Hereabouts. Edges neither accept such a property
     * from a publisher nor send it to a subscriber.
     */
    public static boolean isInternal(String name) {
        return name.startsWith(INTERNAL);
    }
}
