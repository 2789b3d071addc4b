package io.hereabouts.schemas.mqtt;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The names of the user properties that carry Hereabouts over MQTT 5. Those that only the broker sends are stripped
 * when a client sends them. Immutable.
 */
public final class UserPropertyNames {

    /** The names without a prefix. */
    public static final UserPropertyNames DEFAULT = new UserPropertyNames("");

    private final String prefix;

    // kept, since these are needed for each publication
    private final String entity;
    private final String location;
    private final String eventTime;
    private final String geofence;
    private final String neighborhoodId;
    private final String geofenceId;
    private final String publicationId;
    private final String detect;
    private final String messagesLost;
    private final List<String> reserved;

    /**
     * @param prefix of all names, {@code mqtt.property-prefix}; may be empty
     * @throws IllegalArgumentException if it has white space or a control character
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

    /** PUBLISH: id of the physical entity whose state this is. */
    public String entity() {
        return entity;
    }

    /** CONNECT, PUBLISH: where the client is, or the entity. */
    public String location() {
        return location;
    }

    /** PUBLISH: when it happened, by RFC 3339, if that is not when it arrived; CONNECT: a request for it. */
    public String eventTime() {
        return eventTime;
    }

    /** SUBSCRIBE: where publishers must be; PUBLISH: where subscribers must be. */
    public String geofence() {
        return geofence;
    }

    /** SUBSCRIBE: the descriptor as JSON. */
    public String neighborhood() {
        return prefix + "neighborhood";
    }

    /** SUBSCRIBE: a CEL expression. */
    public String contentFilter() {
        return prefix + "content-filter";
    }

    /** SUBSCRIBE: events, separated by commas; PUBLISH to the client: one event, and the name of its subscription. */
    public String detect() {
        return detect;
    }

    /** SUBSCRIBE: seconds from the event enter to the event dwell. */
    public String dwell() {
        return prefix + "dwell";
    }

    /** SUBSCRIBE: metres by which a location has to be outside for the event exit. */
    public String hysteresis() {
        return prefix + "hysteresis";
    }

    /** SUBSCRIBE, UNSUBSCRIBE: a name that the client chose; PUBLISH to the client: one for each that matched. */
    public String neighborhoodId() {
        return neighborhoodId;
    }

    /** In place of {@link #neighborhoodId}, with the same rules. */
    public String geofenceId() {
        return geofenceId;
    }

    /** PUBLISH to the client: the same in duplicates, for deduplication. */
    public String publicationId() {
        return publicationId;
    }

    /** PUBLISH to the client: a Kafka topic from which a source has read it; one for each source that it has passed. */
    public String kafkaTopic() {
        return prefix + "kafka-topic";
    }

    /** PUBLISH to the client: how many messages the session has lost since the last report, as a decimal number. */
    public String messagesLost() {
        return messagesLost;
    }

    /** CONNECT: {@code true} asks the edge to queue and deliver publications of QoS 0 as if they had QoS 1. */
    public String upgradeQos() {
        return prefix + "upgrade-qos";
    }

    /** The names that no publisher may send, because subscribers and sinks rely on the system to set them. */
    public List<String> reserved() {
        return reserved;
    }

    /** SUBACK: how many entities the neighborhood has. Clients may use the name in other packets. */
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
}
