package io.hereabouts.system.device;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** An unmodified MQTT 5 client, whichever it is, that comes by TLS with a token. It has one connection at a time. */
interface Device extends AutoCloseable {

    /** Where an edge listens, and the credentials of a client. The user name is the client id. */
    record Endpoint(int port, String certificate, String token) {}

    /** A retained or ordinary publication, or a will, about an entity. */
    record Message(String topic, String payload, String entity, boolean retain) {}

    /**
     * The subscription, session and will of a device.
     *
     * @param expirySeconds of its session; 0: the session ends with the connection, and it is begun anew
     * @param will that is left with the edge
     */
    record Session(String topicFilter, String neighborhood, int expirySeconds, @Nullable Message will) {}

    /**
     * Connects and subscribes at QoS 1; returns when the SUBACK has come.
     *
     * @return the reason code of the CONNACK
     */
    int subscribe(Endpoint endpoint, Session session) throws Exception;

    /** Payloads that have come since it was made, those that were retained with {@code " (retained)"} behind them. */
    List<String> received();

    /** Sends DISCONNECT; its session is kept if it has an expiry. */
    void disconnect() throws Exception;

    /** Publishes at QoS 1 by a connection of its own; returns when the PUBACK has come. */
    void publish(Endpoint endpoint, Message message) throws Exception;

    @Override
    void close();

    /** How {@link #received} shows a publication. */
    static String shown(String payload, boolean retained) {
        return retained ? payload + " (retained)" : payload;
    }
}
