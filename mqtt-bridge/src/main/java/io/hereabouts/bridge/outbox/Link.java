package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The client connection on which an {@link Outbox} sends its packets. The methods are called on the edge loop. They
 * must not block, and must not call back into the outbox before they return.
 */
public interface Link {

    /**
     * The options of the client's CONNECT that affect how messages are sent to the client.
     *
     * @param receiveMaximum the client's Receive Maximum, 1 to 65,535
     * @param maxPacketBytes the client's Maximum Packet Size
     * @param wantsEventTimes whether every publication gets the user property {@code event-time}
     * @param upgradesQos whether the session treats QoS 0 publications as QoS 1
     */
    record Options(int receiveMaximum, long maxPacketBytes, boolean wantsEventTimes, boolean upgradesQos) {}

    Options options();

    /**
     * Writes the packets in order, after the packets of earlier calls.
     *
     * @param written runs on the edge loop when the packets are written to the socket; may be null
     */
    void send(List<Outbound> packets, @Nullable Runnable written);

    /** Sends a DISCONNECT, and closes the connection. Does not end a persistent session. */
    void disconnect(ReasonCode code, String reason);
}
