package io.hereabouts.bridge.listener;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttConnAckVariableHeader;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageIdVariableHeader;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttPublishVariableHeader;
import io.netty.handler.codec.mqtt.MqttReasonCodeAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttVersion;
import io.netty.util.AttributeKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Decodes the bytes that the listener has written, as a client would. */
final class WrittenPackets {

    private static final AttributeKey<MqttVersion> VERSION = AttributeKey.valueOf("NETTY_CODEC_MQTT_VERSION");
    private static final int BINARY_FRAME = 0x82;

    private WrittenPackets() {}

    /** Returns all packets of a connection, and fails unless they are whole and well-formed. */
    static List<MqttMessage> decode(byte[] output, boolean isWebSocket) {
        ByteBuf bytes = isWebSocket ? contentOfFrames(output) : Unpooled.wrappedBuffer(output);
        var client = new EmbeddedChannel(new MqttDecoder(Integer.MAX_VALUE));
        // Only in MQTT 3 does a CONNACK have a Remaining Length of 2.
        boolean isMqtt3 = bytes.isReadable() && bytes.getByte(1) == 2;
        client.attr(VERSION).set(isMqtt3 ? MqttVersion.MQTT_3_1_1 : MqttVersion.MQTT_5);
        List<MqttMessage> packets = new ArrayList<>();
        while (bytes.isReadable()) {
            int start = bytes.readerIndex();
            bytes.skipBytes(VariableByteInteger.read(bytes.skipBytes(1)));
            client.writeInbound(bytes.copy(start, bytes.readerIndex() - start));
            MqttMessage packet = client.readInbound();
            if (packet == null || packet.decoderResult().isFailure() || client.readInbound() != null) {
                throw new AssertionError("The listener has written a malformed packet: " + packet);
            }
            packets.add(packet);
        }
        return packets;
    }

    /** Returns the content of the binary frames that follow a successful handshake (RFC 6455 §5.2). */
    private static ByteBuf contentOfFrames(byte[] output) {
        String text = new String(output, ISO_8859_1);
        int accepted = text.indexOf("\r\nsec-websocket-accept: ");
        ByteBuf content = Unpooled.buffer();
        ByteBuf frames = Unpooled.wrappedBuffer(output)
                .skipBytes(accepted < 0 ? output.length : text.indexOf("\r\n\r\n", accepted) + 4);
        while (frames.isReadable()) {
            int type = frames.readUnsignedByte();
            int length = frames.readUnsignedByte();
            ByteBuf frame = frames.readSlice(
                    switch (length) {
                        case 126 -> frames.readUnsignedShort();
                        case 127 -> (int) frames.readLong();
                        default -> length;
                    });
            if (type == BINARY_FRAME) {
                content.writeBytes(frame);
            }
        }
        return content;
    }

    /** Returns the type of a packet, its packet id and its error, such as {@code PUBACK 7 NOT_AUTHORIZED}. */
    static String describe(MqttMessage packet) {
        String type = packet.fixedHeader().messageType().name();
        return switch (packet.variableHeader()) {
            case MqttConnAckVariableHeader connack ->
                type + error(connack.connectReturnCode().byteValue());
            case MqttPubReplyMessageVariableHeader reply -> type + " " + reply.messageId() + error(reply.reasonCode());
            case MqttMessageIdVariableHeader answer -> type + " " + answer.messageId();
            case MqttPublishVariableHeader publish -> type + " " + Math.max(0, publish.packetId());
            case MqttReasonCodeAndPropertiesVariableHeader disconnect -> type + error(disconnect.reasonCode());
            case null, default -> type;
        };
    }

    /** Returns the name of an error of MQTT 5, or the number of an error of MQTT 3. */
    private static String error(byte code) {
        if (code >= 0) {
            return code == 0 ? "" : " " + code;
        }
        return " "
                + Arrays.stream(ReasonCode.values())
                        .filter(each -> (byte) each.code() == code)
                        .findFirst()
                        .orElseThrow();
    }

    /** Returns the Reason String of a CONNACK, a DISCONNECT or the answer to a PUBLISH; empty if there is none. */
    static String reasonString(MqttMessage packet) {
        Object header = packet.variableHeader();
        MqttProperties properties;
        if (header instanceof MqttConnAckVariableHeader connack) {
            properties = connack.properties();
        } else if (header instanceof MqttPubReplyMessageVariableHeader reply) {
            properties = reply.properties();
        } else {
            properties = ((MqttReasonCodeAndPropertiesVariableHeader) header).properties();
        }
        var reason = properties.getProperty(MqttProperties.REASON_STRING);
        return reason == null ? "" : (String) reason.value();
    }
}
