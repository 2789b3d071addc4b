package io.hereabouts.schemas.mqtt;

/** The MQTT reason codes that Hereabouts sends, named as in MQTT 5.0 §2.4. */
public enum ReasonCode {
    SUCCESS(0x00),
    NO_SUBSCRIPTION_EXISTED(0x11),
    UNSPECIFIED_ERROR(0x80),
    MALFORMED_PACKET(0x81),
    PROTOCOL_ERROR(0x82),
    IMPLEMENTATION_SPECIFIC_ERROR(0x83),
    UNSUPPORTED_PROTOCOL_VERSION(0x84),
    CLIENT_IDENTIFIER_NOT_VALID(0x85),
    BAD_USER_NAME_OR_PASSWORD(0x86),
    NOT_AUTHORIZED(0x87),
    SERVER_UNAVAILABLE(0x88),
    SERVER_BUSY(0x89),
    SERVER_SHUTTING_DOWN(0x8B),
    BAD_AUTHENTICATION_METHOD(0x8C),
    KEEP_ALIVE_TIMEOUT(0x8D),
    SESSION_TAKEN_OVER(0x8E),
    TOPIC_FILTER_INVALID(0x8F),
    TOPIC_NAME_INVALID(0x90),
    RECEIVE_MAXIMUM_EXCEEDED(0x93),
    TOPIC_ALIAS_INVALID(0x94),
    PACKET_TOO_LARGE(0x95),
    QUOTA_EXCEEDED(0x97),
    ADMINISTRATIVE_ACTION(0x98),
    CONNECTION_RATE_EXCEEDED(0x9F),
    MAXIMUM_CONNECT_TIME(0xA0);

    private final int code;

    ReasonCode(int code) {
        this.code = code;
    }

    /** Returns the reason code with this value; {@link #UNSPECIFIED_ERROR} for a value that is not listed here. */
    public static ReasonCode of(int code) {
        for (ReasonCode known : values()) {
            if (known.code == code) {
                return known;
            }
        }
        return UNSPECIFIED_ERROR;
    }

    /** Returns the numeric value, 0 to 255, as it appears in a packet or a Kafka record. */
    public int code() {
        return code;
    }
}
