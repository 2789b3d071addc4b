package io.hereabouts.bridge.listener;

import io.hereabouts.bridge.outbox.Acknowledgement;
import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.packet.ConnectPacket;
import io.hereabouts.bridge.packet.SubscribePacket;
import io.hereabouts.bridge.packet.UnsubscribePacket;
import io.netty.handler.codec.mqtt.MqttMessageType;
import org.jspecify.annotations.Nullable;

/** A valid packet from a client. It refers to none of Netty's buffers, so it can be kept or dropped freely. */
sealed interface Inbound {

    /** A packet that must take effect after the client's earlier requests; see {@link RequestQueue}. */
    sealed interface Request extends Inbound {

        /** Returns the estimated memory of the packet. */
        long bytes();
    }

    /**
     * A CONNECT, with the fields that concern only the listener.
     *
     * @param hasAssignedId whether the client has sent an empty client id, so that the edge has chosen one
     * @param keepAliveSeconds 0 if the connection may be idle forever
     */
    record Connect(ConnectPacket packet, boolean hasAssignedId, int keepAliveSeconds, boolean wantsProblemInformation)
            implements Inbound {}

    /**
     * A PUBLISH. Its {@code packetId} has no meaning at QoS 0.
     *
     * @param packetBytes the Remaining Length, plus the length of a topic name that a Topic Alias has replaced
     */
    record Publish(int packetId, ApplicationMessage message, long bytes, int packetBytes) implements Request {}

    /** A PUBACK, PUBREC or PUBCOMP. */
    record Acknowledge(MqttMessageType type, Acknowledgement acknowledgement) implements Inbound {}

    /** A PUBREL. */
    record Release(int packetId) implements Inbound {}

    record Subscribe(int packetId, SubscribePacket packet, long bytes) implements Request {}

    record Unsubscribe(int packetId, UnsubscribePacket packet, long bytes) implements Request {}

    record Ping() implements Inbound {}

    /**
     * A DISCONNECT.
     *
     * @param isNormal whether the reason code is 0x00, which discards the will
     * @param expirySeconds the new Session Expiry Interval; null to keep that of the CONNECT
     */
    record Disconnect(boolean isNormal, @Nullable Long expirySeconds) implements Request {

        /**
         * Returns so many bytes that reading pauses while the DISCONNECT waits. Otherwise Netty would read the end of
         * the stream and close the channel, which would cancel a pending SUBSCRIBE.
         */
        @Override
        public long bytes() {
            return RequestQueue.MAX_WAITING_BYTES;
        }
    }
}
