package io.hereabouts.bridge.listener;

import static io.netty.handler.codec.mqtt.MqttProperties.CONTENT_TYPE;
import static io.netty.handler.codec.mqtt.MqttProperties.CORRELATION_DATA;
import static io.netty.handler.codec.mqtt.MqttProperties.PAYLOAD_FORMAT_INDICATOR;
import static io.netty.handler.codec.mqtt.MqttProperties.PUBLICATION_EXPIRY_INTERVAL;
import static io.netty.handler.codec.mqtt.MqttProperties.RESPONSE_TOPIC;
import static io.netty.handler.codec.mqtt.MqttProperties.SUBSCRIPTION_IDENTIFIER;
import static io.netty.handler.codec.mqtt.MqttProperties.USER_PROPERTY;

import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.schemas.avro.Publication;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Encodes PUBLISH packets and their acknowledgements one after another into one buffer. Netty's encoder, which writes
 * all other packets, allocates up to three buffers for each packet. That would be a third of the cost of a delivery.
 *
 * <p>The buffer is on the heap, so a batch that is never sent need not be released. Not thread-safe.
 */
final class PacketBatch {

    private static final int DUP = 0b1000;
    private static final int RETAIN = 0b0001;
    private static final int PUBREL_FLAGS = 0b0010;

    private final boolean isMqtt5;
    private final ByteBuf packets = Unpooled.buffer();

    /** The properties of the current PUBLISH. They are encoded first, because their length precedes them. */
    private final ByteBuf properties = Unpooled.buffer();

    PacketBatch(boolean isMqtt5) {
        this.isMqtt5 = isMqtt5;
    }

    ByteBuf bytes() {
        return packets;
    }

    /** Adds a PUBACK, PUBREC, PUBREL or PUBCOMP that reports success. It has the same bytes in all versions of MQTT. */
    void addAcknowledgement(MqttMessageType type, int packetId) {
        packets.writeByte(type.value() << 4 | (type == MqttMessageType.PUBREL ? PUBREL_FLAGS : 0))
                .writeByte(Short.BYTES)
                .writeShort(packetId);
    }

    /**
     * Adds a PUBLISH (MQTT 5.0 §3.3).
     *
     * @param now the time for the Message Expiry Interval, in milliseconds since 1970
     */
    void addPublish(Outbound.Publish packet, long now) {
        Publication publication = packet.message().publication();
        byte[] topic = publication.getTopic().getBytes(StandardCharsets.UTF_8);
        ByteBuffer payload = publication.getPayload();
        int qos = packet.recipient().qos();
        int length = Short.BYTES + topic.length + (qos == 0 ? 0 : Short.BYTES) + payload.remaining();
        if (isMqtt5) {
            encodeProperties(packet, now);
            length += VariableByteInteger.sizeOf(properties.readableBytes()) + properties.readableBytes();
        }
        int flags = (packet.duplicate() ? DUP : 0) | qos << 1 | (packet.retain() ? RETAIN : 0);
        packets.writeByte(MqttMessageType.PUBLISH.value() << 4 | flags);
        VariableByteInteger.write(packets, length);
        packets.writeShort(topic.length).writeBytes(topic);
        if (qos > 0) {
            packets.writeShort(packet.packetId());
        }
        if (isMqtt5) {
            VariableByteInteger.write(packets, properties.readableBytes());
            packets.writeBytes(properties);
        }
        packets.writeBytes(payload.duplicate());
    }

    private void encodeProperties(Outbound.Publish packet, long now) {
        Publication publication = packet.message().publication();
        properties.clear();
        if (publication.getPayloadFormatIndicator() != null) {
            properties.writeByte(PAYLOAD_FORMAT_INDICATOR).writeByte(publication.getPayloadFormatIndicator());
        }
        packet.expiryInterval(now)
                .ifPresent(seconds ->
                        properties.writeByte(PUBLICATION_EXPIRY_INTERVAL).writeInt((int) seconds));
        if (publication.getContentType() != null) {
            writeString(properties.writeByte(CONTENT_TYPE), publication.getContentType());
        }
        if (publication.getResponseTopic() != null) {
            writeString(properties.writeByte(RESPONSE_TOPIC), publication.getResponseTopic());
        }
        ByteBuffer correlation = publication.getCorrelationData();
        if (correlation != null) {
            properties
                    .writeByte(CORRELATION_DATA)
                    .writeShort(correlation.remaining())
                    .writeBytes(correlation.duplicate());
        }
        for (int identifier : packet.recipient().subscriptionIdentifiers()) {
            VariableByteInteger.write(properties.writeByte(SUBSCRIPTION_IDENTIFIER), identifier);
        }
        packet.forEachUserProperty((name, value) -> {
            writeString(properties.writeByte(USER_PROPERTY), name);
            writeString(properties, value);
        });
    }

    private static void writeString(ByteBuf to, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        to.writeShort(bytes.length).writeBytes(bytes);
    }
}
