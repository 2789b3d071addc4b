package io.hereabouts.system.device;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A common interface to unmodified MQTT 5 clients that connect over TLS with a token. A device has one connection at a
 * time.
 */
interface Device extends AutoCloseable {

    /** The port and certificate of an edge, and the token of a client. The user name is the client id. */
    record Endpoint(int port, String certificate, String token) {}

    /** A retained or ordinary publication, or a will, about an entity. */
    record Message(String topic, String payload, String entity, boolean retain) {}

    /**
     * The subscription, session and will of a device.
     *
     * @param expirySeconds the Session Expiry Interval. With 0, the device starts a new session, which ends with the
     *     connection.
     * @param will the will to send with the CONNECT, or null
     */
    record Session(
            String topicFilter,
            String neighborhood,
            int expirySeconds,
            @Nullable Message will) {}

    /**
     * Connects, subscribes at QoS 1, and waits for the SUBACK.
     *
     * @return the reason code of the CONNACK
     */
    int subscribe(Endpoint endpoint, Session session) throws Exception;

    /**
     * Returns all payloads that the device has received. The payload of a retained message is followed by {@code "
     * (retained)"}.
     */
    List<String> received();

    /** Sends a DISCONNECT. The session is kept if it has a Session Expiry Interval. */
    void disconnect() throws Exception;

    /** Publishes at QoS 1 over a separate connection, and waits for the PUBACK. */
    void publish(Endpoint endpoint, Message message) throws Exception;

    @Override
    void close();

    /** Formats a message as {@link #received} returns it. */
    static String shown(String payload, boolean retained) {
        return retained ? payload + " (retained)" : payload;
    }
}
