package io.hereabouts.bridge.packet;

import java.util.Optional;

/**
 * A CONNECT packet (MQTT 5.0 §3.1). Values that the client did not send have their defaults.
 *
 * @param client the client id; the listener has assigned one if the client sent none
 * @param expirySeconds the Session Expiry Interval; for MQTT 3 it is 0 with Clean Session and 2^32 - 1 without
 * @param receiveMaximum 1 to 65,535
 * @param maxPacketBytes the largest packet that the client accepts
 */
public record ConnectPacket(
        String client,
        MqttProtocol protocol,
        boolean cleanStart,
        long expirySeconds,
        int receiveMaximum,
        long maxPacketBytes,
        Optional<String> userName,
        Optional<byte[]> password,
        Optional<String> authenticationMethod,
        Optional<Will> will,
        UserProperties properties) {

    /** A Will Message with its Will Delay Interval. */
    public record Will(ApplicationMessage message, long delaySeconds) {}
}
