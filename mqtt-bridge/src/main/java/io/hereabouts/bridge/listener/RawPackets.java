package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.InvalidPacketException.malformed;
import static io.hereabouts.bridge.listener.InvalidPacketException.protocolError;
import static io.netty.handler.codec.mqtt.MqttProperties.AUTHENTICATION_DATA;
import static io.netty.handler.codec.mqtt.MqttProperties.AUTHENTICATION_METHOD;
import static io.netty.handler.codec.mqtt.MqttProperties.CONTENT_TYPE;
import static io.netty.handler.codec.mqtt.MqttProperties.CORRELATION_DATA;
import static io.netty.handler.codec.mqtt.MqttProperties.MAXIMUM_PACKET_SIZE;
import static io.netty.handler.codec.mqtt.MqttProperties.PAYLOAD_FORMAT_INDICATOR;
import static io.netty.handler.codec.mqtt.MqttProperties.PUBLICATION_EXPIRY_INTERVAL;
import static io.netty.handler.codec.mqtt.MqttProperties.REASON_STRING;
import static io.netty.handler.codec.mqtt.MqttProperties.RECEIVE_MAXIMUM;
import static io.netty.handler.codec.mqtt.MqttProperties.REQUEST_PROBLEM_INFORMATION;
import static io.netty.handler.codec.mqtt.MqttProperties.REQUEST_RESPONSE_INFORMATION;
import static io.netty.handler.codec.mqtt.MqttProperties.RESPONSE_TOPIC;
import static io.netty.handler.codec.mqtt.MqttProperties.SERVER_REFERENCE;
import static io.netty.handler.codec.mqtt.MqttProperties.SESSION_EXPIRY_INTERVAL;
import static io.netty.handler.codec.mqtt.MqttProperties.SUBSCRIPTION_IDENTIFIER;
import static io.netty.handler.codec.mqtt.MqttProperties.TOPIC_ALIAS;
import static io.netty.handler.codec.mqtt.MqttProperties.TOPIC_ALIAS_MAXIMUM;
import static io.netty.handler.codec.mqtt.MqttProperties.USER_PROPERTY;
import static io.netty.handler.codec.mqtt.MqttProperties.WILL_DELAY_INTERVAL;

import io.hereabouts.bridge.packet.MqttProtocol;
import io.hereabouts.model.text.Excerpt;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.DecodedSize;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.nio.charset.StandardCharsets;

/**
 * The checks of a packet that need its bytes. Netty's decoder would lose these faults: for example, it keeps only the
 * last of two equal properties, and ignores reserved bits. {@link PacketReader} makes all other checks. Takes time
 * linear in the size of the packet. Stateless.
 */
final class RawPackets {

    private static final int FLAGS = 0x0F;
    private static final int DUP = 0x08;
    private static final int QOS = 0x06;
    private static final int WILL_FLAG = 0x04;
    private static final int RESERVED_OPTIONS_OF_MQTT_5 = 0xC0;
    private static final int RESERVED_OPTIONS_OF_MQTT_3 = 0xFC;
    private static final int RETAIN_HANDLING = 0x30;
    private static final int OPTION_QOS = 0x03;

    /** A place for properties, with the properties that MQTT 5.0 §2.2.2.2 allows there besides user properties. */
    private enum Section {
        CONNECT(
                "a CONNECT",
                SESSION_EXPIRY_INTERVAL,
                RECEIVE_MAXIMUM,
                MAXIMUM_PACKET_SIZE,
                TOPIC_ALIAS_MAXIMUM,
                REQUEST_RESPONSE_INFORMATION,
                REQUEST_PROBLEM_INFORMATION,
                AUTHENTICATION_METHOD,
                AUTHENTICATION_DATA),
        WILL(
                "a will",
                WILL_DELAY_INTERVAL,
                PAYLOAD_FORMAT_INDICATOR,
                PUBLICATION_EXPIRY_INTERVAL,
                CONTENT_TYPE,
                RESPONSE_TOPIC,
                CORRELATION_DATA),
        PUBLISH(
                "a PUBLISH",
                PAYLOAD_FORMAT_INDICATOR,
                PUBLICATION_EXPIRY_INTERVAL,
                CONTENT_TYPE,
                RESPONSE_TOPIC,
                CORRELATION_DATA,
                TOPIC_ALIAS,
                SUBSCRIPTION_IDENTIFIER),
        ACKNOWLEDGEMENT("an acknowledgement", REASON_STRING),
        SUBSCRIBE("a SUBSCRIBE", SUBSCRIPTION_IDENTIFIER),
        UNSUBSCRIBE("an UNSUBSCRIBE"),
        DISCONNECT("a DISCONNECT", SESSION_EXPIRY_INTERVAL, REASON_STRING, SERVER_REFERENCE);

        private final String text;

        /** Has the bit {@code 1L << id} for each allowed property. */
        private final long allowed;

        Section(String text, int... properties) {
            long bits = 1L << USER_PROPERTY;
            for (int id : properties) {
                bits |= 1L << id;
            }
            this.text = text;
            this.allowed = bits;
        }

        boolean allows(int id) {
            return id < Long.SIZE && (allowed & (1L << id)) != 0;
        }
    }

    private RawPackets() {}

    /**
     * Checks one whole packet.
     *
     * @param packet has the packet's first byte at index 0, and its reader index after the Remaining Length
     * @throws InvalidPacketException if the packet is invalid
     */
    static void check(ByteBuf packet, MqttProtocol protocol) {
        int header = packet.getUnsignedByte(0);
        if (header >> 4 == 0) {
            throw malformed("packet type 0 is reserved");
        }
        MqttMessageType type = MqttMessageType.valueOf(header >> 4);
        boolean isMqtt31 = protocol.version().equals("3.1");
        if (isMqtt31 && type == MqttMessageType.CONNECT) {
            // MQTT 3.1 does not use these flags in a CONNECT. Only later versions require them to be 0.
            packet.setByte(0, header & ~FLAGS);
        } else if (isMqtt31 && (header & QOS) != 0 && type != MqttMessageType.PUBLISH) {
            // MQTT 3.1 sets DUP in a repeated PUBREL, SUBSCRIBE or UNSUBSCRIBE, which Netty's decoder would refuse.
            packet.setByte(0, header & ~DUP);
        }
        boolean isMqtt5 = !protocol.isMqtt3();
        try {
            switch (type) {
                case CONNECT -> checkConnect(packet, isMqtt5);
                case PUBLISH -> checkPublish(packet, (header & QOS) != 0, isMqtt5);
                case PUBACK, PUBREC, PUBREL, PUBCOMP ->
                    checkReason(packet.skipBytes(Short.BYTES), Section.ACKNOWLEDGEMENT, isMqtt5);
                case SUBSCRIBE -> checkSubscribe(packet.skipBytes(Short.BYTES), isMqtt5);
                case UNSUBSCRIBE -> checkProperties(packet.skipBytes(Short.BYTES), Section.UNSUBSCRIBE, isMqtt5);
                case DISCONNECT -> checkReason(packet, Section.DISCONNECT, isMqtt5);
                case PINGREQ -> {}
                case AUTH ->
                    throw (header & FLAGS) == 0
                            ? protocolError("an AUTH needs an Authentication Method in the CONNECT")
                            : malformed("a reserved flag of the AUTH is set");
                case CONNACK, SUBACK, UNSUBACK, PINGRESP -> throw protocolError("a client must not send a " + type);
            }
        } catch (IndexOutOfBoundsException e) {
            throw truncated();
        }
    }

    static InvalidPacketException truncated() {
        return malformed("a field extends beyond the end of the packet or of its properties");
    }

    private static void checkConnect(ByteBuf packet, boolean isMqtt5) {
        int flags = skipField(packet).skipBytes(/* length= */ 1).readUnsignedByte();
        packet.skipBytes(Short.BYTES);
        checkProperties(packet, Section.CONNECT, isMqtt5);
        if ((flags & WILL_FLAG) != 0) {
            checkProperties(skipField(packet), Section.WILL, isMqtt5);
        }
    }

    private static void checkPublish(ByteBuf packet, boolean hasPacketId, boolean isMqtt5) {
        // Netty's decoder refuses wildcards too, but like a malformed packet.
        int length = packet.readUnsignedShort();
        if (packet.bytesBefore(length, (byte) '+') >= 0 || packet.bytesBefore(length, (byte) '#') >= 0) {
            String topic = Excerpt.of(packet.readString(length, StandardCharsets.UTF_8), /* maxLength= */ 80);
            throw new InvalidPacketException(ReasonCode.TOPIC_NAME_INVALID, "the topic name has a wildcard: " + topic);
        }
        checkProperties(packet.skipBytes(length + (hasPacketId ? Short.BYTES : 0)), Section.PUBLISH, isMqtt5);
    }

    /** Checks the optional end of a packet in MQTT 5: a reason code, and then properties. */
    private static void checkReason(ByteBuf packet, Section section, boolean isMqtt5) {
        if (!isMqtt5 && packet.isReadable()) {
            throw malformed(section.text + " has surplus bytes");
        }
        if (packet.readableBytes() > 1) {
            checkProperties(packet.skipBytes(1), section, isMqtt5);
        }
    }

    private static void checkSubscribe(ByteBuf packet, boolean isMqtt5) {
        checkProperties(packet, Section.SUBSCRIBE, isMqtt5);
        while (packet.isReadable()) {
            int options = skipField(packet).readUnsignedByte();
            if ((options & (isMqtt5 ? RESERVED_OPTIONS_OF_MQTT_5 : RESERVED_OPTIONS_OF_MQTT_3)) != 0) {
                throw malformed("a reserved bit of the Subscription Options is set");
            }
            if ((options & OPTION_QOS) == OPTION_QOS) {
                throw protocolError("a subscription has QoS 3");
            }
            if ((options & RETAIN_HANDLING) == RETAIN_HANDLING) {
                throw protocolError("a subscription has Retain Handling 3");
            }
        }
    }

    private static void checkProperties(ByteBuf packet, Section section, boolean isMqtt5) {
        if (!isMqtt5) {
            return;
        }
        ByteBuf properties = packet.readSlice(readInteger(packet));
        long seen = 0;
        int userProperties = 0;
        while (properties.isReadable()) {
            int id = readInteger(properties);
            if (!section.allows(id)) {
                throw malformed("property " + id + " is not allowed in " + section.text);
            }
            if (id == USER_PROPERTY) {
                userProperties++;
            } else if ((seen & (1L << id)) != 0) {
                throw protocolError("property " + id + " occurs twice in " + section.text);
            }
            seen |= 1L << id;
            skipValue(properties, id);
        }
        if (userProperties > DecodedSize.MAX_SENT_USER_PROPERTIES) {
            throw new InvalidPacketException(
                    ReasonCode.PACKET_TOO_LARGE,
                    section.text + " has " + userProperties + " user properties, the limit is "
                            + DecodedSize.MAX_SENT_USER_PROPERTIES);
        }
    }

    private static void skipValue(ByteBuf properties, int id) {
        switch (id) {
            case PAYLOAD_FORMAT_INDICATOR, REQUEST_PROBLEM_INFORMATION, REQUEST_RESPONSE_INFORMATION ->
                properties.skipBytes(Byte.BYTES);
            case RECEIVE_MAXIMUM, TOPIC_ALIAS_MAXIMUM, TOPIC_ALIAS -> properties.skipBytes(Short.BYTES);
            case PUBLICATION_EXPIRY_INTERVAL, SESSION_EXPIRY_INTERVAL, WILL_DELAY_INTERVAL, MAXIMUM_PACKET_SIZE ->
                properties.skipBytes(Integer.BYTES);
            case SUBSCRIPTION_IDENTIFIER -> readInteger(properties);
            case USER_PROPERTY -> skipField(skipField(properties));
            default -> skipField(properties);
        }
    }

    private static int readInteger(ByteBuf bytes) {
        int value = VariableByteInteger.read(bytes);
        if (value == VariableByteInteger.INCOMPLETE) {
            throw truncated();
        }
        return value;
    }

    /** Skips a string or binary data, both of which begin with their length. */
    private static ByteBuf skipField(ByteBuf bytes) {
        return bytes.skipBytes(bytes.readUnsignedShort());
    }
}
