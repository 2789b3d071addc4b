package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The connection on which an {@link Outbox} sends. Called on the edge loop; nothing blocks or calls back at once.
 */
public interface Link {

    /**
     * How the client has asked to be sent messages.
     *
     * @param receiveMaximum the client's Receive Maximum, 1 to 65,535
     * @param maxPacketBytes the client's Maximum Packet Size
     * @param wantsEventTimes whether every publication gets the user property {@code event-time}
     * @param upgradesQos whether the session treats publications of QoS 0 as if they had QoS 1
     */
    record Options(int receiveMaximum, long maxPacketBytes, boolean wantsEventTimes, boolean upgradesQos) {}

    Options options();

    /**
     * Writes the packets in order, after those of earlier calls.
     *
     * @param written if not null, run on the edge loop when the socket has taken them
     */
    void send(List<Outbound> packets, @Nullable Runnable written);

    /** Ends the connection with a DISCONNECT; the session goes on. */
    void disconnect(ReasonCode code, String reason);
}
