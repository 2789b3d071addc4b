package io.hereabouts.bridge.event;

/**
 * An entity that has left a geofence because it was forgotten. No message reports that exit, so the edge makes one.
 *
 * @param topic the topic name of the entity's last fix, on which the exit is sent and authorized
 */
public record Gone(String entity, String topic) {

    /** Longer topic names are not kept, because each track and each queued exit stores its own. */
    static final int MAX_TOPIC_LENGTH = 256;
}
