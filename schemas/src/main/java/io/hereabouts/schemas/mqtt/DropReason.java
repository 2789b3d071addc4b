package io.hereabouts.schemas.mqtt;

import java.util.Locale;

/** Why an edge or a router drops a message: the tag {@code reason} of their counter {@code dropped}. */
public enum DropReason {
    /** Kafka did not acknowledge the publication. */
    KAFKA,
    /** The publication was refused at QoS 0, which has no acknowledgement to say so. */
    REFUSED,
    /** Kafka deleted records before they were read. */
    RETENTION,
    /** A message on a topic of {@code bridge.topics} reached only the clients of its own edge. */
    NOT_BRIDGED,
    /** The client's queue at the edge is full. */
    CLIENT_QUEUE_FULL,
    /** The broker has discarded it, because its own queue or the client's socket was full. */
    BROKER_QUEUE,
    /** QoS 0 for a client that is not connected. */
    OFFLINE,
    /** The session ended first. */
    SESSION_ENDED,
    /** It had no entity and waited in the broker of an edge that its session has left. */
    SESSION_MOVED,
    /** The Message Expiry Interval has passed. */
    EXPIRED,

    /** The packet exceeds the client's Maximum Packet Size. */
    PACKET_TOO_LARGE,
    /** Another extension of the broker prevented the delivery. */
    PREVENTED,
    /** The client has left the message's geofence while the message waited, or no member of a group is inside. */
    OUTSIDE_GEOFENCE,
    /** The client's geofences and content filters have used up its share of the edge's time. */
    TOO_COSTLY,
    /** The shared subscription has no member left. */
    GROUP_GONE,
    /** Kafka did not acknowledge a publication that was rerouted to another member of a shared subscription. */
    NOT_REROUTED,
    /** The Kafka topic of the edge does not exist. */
    EDGE_GONE,
    /** The delivery exceeds the record size of the edge's Kafka topic. */
    DELIVERY_TOO_LARGE;

    private final String tag = name().toLowerCase(Locale.ROOT);

    /** The value of the tag, such as {@code client_queue_full}. */
    public String tag() {
        return tag;
    }
}
