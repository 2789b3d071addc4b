package io.hereabouts.bridge.hivemq;

import com.hivemq.bootstrap.ClientConnectionContext;
import com.hivemq.codec.decoder.MQTTMessageDecoder;
import com.hivemq.codec.decoder.MqttDecoder;
import com.hivemq.codec.encoder.mqtt5.MqttVariableByteInteger;
import com.hivemq.mqtt.message.Message;
import com.hivemq.mqtt.message.MessageType;
import com.hivemq.mqtt.message.mqtt5.MessageProperties;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Replaces line breaks and tabs in the values of a SUBSCRIBE's user properties by spaces, so that a descriptor may be
 * pretty-printed. HiveMQ then decodes the packet, and refuses any other control character (MQTT 5.0 §1.5.4). Stateless.
 */
final class LineBreakDecoder extends MqttDecoder<Message> {

    private final MqttDecoder<?> hivemq;

    private LineBreakDecoder(MqttDecoder<?> hivemq) {
        this.hivemq = hivemq;
    }

    /** Wraps the decoder for SUBSCRIBE, which all connections of a HiveMQ share, unless it is wrapped already. */
    static synchronized void install(MQTTMessageDecoder ofConnection) {
        MqttDecoder<?>[] decoders = (MqttDecoder<?>[]) Fields.get(ofConnection, "mqttDecoders", "mqtt5Decoder");
        int type = MessageType.SUBSCRIBE.getType();
        if (!(decoders[type] instanceof LineBreakDecoder)) {
            decoders[type] = new LineBreakDecoder(decoders[type]);
        }
    }

    @Override
    public @Nullable Message decode(ClientConnectionContext connection, ByteBuf packet, byte header) {
        try {
            ByteBuf rest = packet.duplicate().skipBytes(Short.BYTES);
            replaceInProperties(rest.readSlice(Math.max(0, MqttVariableByteInteger.decode(rest))));
        } catch (IndexOutOfBoundsException malformed) {
            // HiveMQ says what is wrong with it
        }
        return hivemq.decode(connection, packet, header);
    }

    private static void replaceInProperties(ByteBuf properties) {
        while (properties.isReadable()) {
            if (properties.readByte() != MessageProperties.USER_PROPERTY) {
                // the only other property is the Subscription Identifier
                MqttVariableByteInteger.decode(properties);
                continue;
            }
            properties.skipBytes(properties.readUnsignedShort());
            ByteBuf value = properties.readSlice(properties.readUnsignedShort());
            for (int i = 0; i < value.capacity(); i++) {
                byte character = value.getByte(i);
                if (character == '\n' || character == '\r' || character == '\t') {
                    value.setByte(i, ' ');
                }
            }
        }
    }
}
