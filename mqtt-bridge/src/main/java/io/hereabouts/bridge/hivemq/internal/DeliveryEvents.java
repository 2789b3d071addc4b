package io.hereabouts.bridge.hivemq.internal;

/** The outcomes of the edge's deliveries to one client. Called on the connection's event loop. */
public interface DeliveryEvents {
    /** The message with this token is about to be written. */
    void written(long token, int qos, int packetId);

    /** Whether it is known that no earlier connection of the client got the message with this token. */
    boolean isUnwritten(long token);

    /** The client has taken the message, or said that it does not want it. */
    void acknowledged(int packetId);

    /** A message that was reported as written is not, because another extension has prevented it. */
    void prevented(int packetId);

    /** A message, the edge's or not, is not written because it exceeds the client's Maximum Packet Size. */
    void tooLarge(int packetId, int qos);

    /** A message that the broker had for the client expired before it was written, or before it was written again. */
    void expired(long token, int qos);

    /** A message is not delivered. */
    void failed(Throwable why);
}
