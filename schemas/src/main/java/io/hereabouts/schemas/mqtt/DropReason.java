package io.hereabouts.schemas.mqtt;

import java.util.Locale;

/**
 * The reasons for which an edge or a router drops a message. Each is a value of the tag {@code reason} of the metric
 * {@code dropped}.
 */
public enum DropReason {
    KAFKA("Kafka did not acknowledge the publication"),
    REFUSED("the publication was refused, and QoS 0 and MQTT 3 have no reason code to report that"),
    CONNECTION_CLOSED("the publisher's connection had closed, and the publication of QoS 0 was not written in time"),
    RETENTION("Kafka deleted records before they were read"),
    LOST_IN_KAFKA("Kafka has lost an unknown number of records, which count as one message"),
    CLIENT_QUEUE_FULL("the client's queue at the edge is full"),
    OFFLINE("QoS 0 for a client that is not connected"),
    SESSION_ENDED("the session ended before the message was delivered"),
    EXPIRED("the Message Expiry Interval has passed"),

    PACKET_TOO_LARGE("the packet exceeds the client's Maximum Packet Size"),
    OUTSIDE_GEOFENCE(
            "the client has left the message's geofence while the message waited, or no member of a group is inside"),
    NOT_AUTHORIZED("the security file no longer allows the client to read the message"),
    TOO_COSTLY("the client's geofences and content filters have exceeded its CPU quota"),
    GROUP_GONE("the shared subscription has no member left"),
    NOT_REROUTED(
            "Kafka did not acknowledge a publication that was rerouted to another member of a shared subscription"),
    EDGE_GONE("the Kafka topic of the edge does not exist"),
    DELIVERY_TOO_LARGE("the delivery exceeds the record size of the edge's Kafka topic");

    private final String tag = name().toLowerCase(Locale.ROOT);
    private final String meaning;

    DropReason(String meaning) {
        this.meaning = meaning;
    }

    /** Returns an explanation of this reason for people. */
    public String meaning() {
        return meaning;
    }

    /** Returns the value of the metric's tag {@code reason}, such as {@code client_queue_full}. */
    public String tag() {
        return tag;
    }
}
