package io.hereabouts.testkit.mqtt;

import java.util.Arrays;
import java.util.Locale;

/** The properties of MQTT 5 (§2.2.2.2), with their identifiers and data types. */
public enum RawProperty {
    PAYLOAD_FORMAT(0x01, Type.BYTE),
    MESSAGE_EXPIRY(0x02, Type.FOUR_BYTES),
    CONTENT_TYPE(0x03, Type.LENGTH_PREFIXED),
    RESPONSE_TOPIC(0x08, Type.LENGTH_PREFIXED),
    CORRELATION_DATA(0x09, Type.LENGTH_PREFIXED),
    SUBSCRIPTION_ID(0x0B, Type.VARIABLE_BYTE_INTEGER),
    SESSION_EXPIRY(0x11, Type.FOUR_BYTES),
    ASSIGNED_CLIENT_ID(0x12, Type.LENGTH_PREFIXED),
    SERVER_KEEP_ALIVE(0x13, Type.TWO_BYTES),
    AUTHENTICATION_METHOD(0x15, Type.LENGTH_PREFIXED),
    AUTHENTICATION_DATA(0x16, Type.LENGTH_PREFIXED),
    REQUEST_PROBLEM_INFORMATION(0x17, Type.BYTE),
    WILL_DELAY(0x18, Type.FOUR_BYTES),
    REQUEST_RESPONSE_INFORMATION(0x19, Type.BYTE),
    RESPONSE_INFORMATION(0x1A, Type.LENGTH_PREFIXED),
    SERVER_REFERENCE(0x1C, Type.LENGTH_PREFIXED),
    REASON_STRING(0x1F, Type.LENGTH_PREFIXED),
    RECEIVE_MAXIMUM(0x21, Type.TWO_BYTES),
    TOPIC_ALIAS_MAXIMUM(0x22, Type.TWO_BYTES),
    TOPIC_ALIAS(0x23, Type.TWO_BYTES),
    MAXIMUM_QOS(0x24, Type.BYTE),
    RETAIN_AVAILABLE(0x25, Type.BYTE),
    USER_PROPERTY(0x26, Type.STRING_PAIR),
    MAXIMUM_PACKET_SIZE(0x27, Type.FOUR_BYTES),
    WILDCARDS_AVAILABLE(0x28, Type.BYTE),
    SUBSCRIPTION_IDS_AVAILABLE(0x29, Type.BYTE),
    SHARED_SUBSCRIPTIONS_AVAILABLE(0x2A, Type.BYTE);

    enum Type {
        BYTE,
        TWO_BYTES,
        FOUR_BYTES,
        VARIABLE_BYTE_INTEGER,
        LENGTH_PREFIXED,
        STRING_PAIR
    }

    final int id;
    final Type type;

    RawProperty(int id, Type type) {
        this.id = id;
        this.type = type;
    }

    static RawProperty of(int id) {
        return Arrays.stream(values())
                .filter(property -> property.id == id)
                .findAny()
                .orElseThrow(() -> new IllegalArgumentException("MQTT 5 has no property " + id));
    }

    /** Returns the name in {@link PacketNotation}, such as {@code topic-alias}. */
    public String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the property with a valid value, in {@link PacketNotation}. */
    public String example() {
        return word()
                + switch (type) {
                    case BYTE, VARIABLE_BYTE_INTEGER -> " 01";
                    case TWO_BYTES -> " 0001";
                    case FOUR_BYTES -> " 00001000";
                    case LENGTH_PREFIXED -> " 'x'";
                    case STRING_PAIR -> " 'k' 'v'";
                };
    }
}
