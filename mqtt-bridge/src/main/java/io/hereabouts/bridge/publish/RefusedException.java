package io.hereabouts.bridge.publish;

import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.Locale;
import java.util.Objects;

/** Thrown when a PUBLISH, a will or a location breaks a rule. The message is the reason string for the client. */
public final class RefusedException extends Exception {

    private static final long serialVersionUID = 1L;

    public enum Reason {
        SECOND_ENTITY,
        BAD_ENTITY,
        NOT_AUTHORIZED,
        UNKNOWN_ENTITY,
        RETAINED_FULL,
        KAFKA_DOWN,
        LOCATION,
        GEOFENCE,
        EVENT_TIME,
        REPLAYED,
        TOO_COSTLY,
        NOT_ACTIVE,
        JOURNAL_FULL,
        DISK_FULL,
        DOLLAR_TOPIC,
        TOPIC_NAME,
        MALFORMED,
        BUG;

        /** Returns the value of the tag {@code reason} in the counter of refusals, such as {@code bad_entity}. */
        public String tag() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** Returns the reason code for the client. MQTT 5 allows each code in a PUBACK, a PUBREC and a CONNACK. */
        public ReasonCode code() {
            return switch (this) {
                case SECOND_ENTITY, BAD_ENTITY, UNKNOWN_ENTITY, LOCATION, GEOFENCE, EVENT_TIME, REPLAYED, MALFORMED ->
                    ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR;
                case RETAINED_FULL, KAFKA_DOWN, TOO_COSTLY, NOT_ACTIVE, JOURNAL_FULL, DISK_FULL ->
                    ReasonCode.QUOTA_EXCEEDED;
                case DOLLAR_TOPIC, TOPIC_NAME -> ReasonCode.TOPIC_NAME_INVALID;
                case NOT_AUTHORIZED -> ReasonCode.NOT_AUTHORIZED;
                case BUG -> ReasonCode.UNSPECIFIED_ERROR;
            };
        }

        /** Returns whether the same message may be accepted if the client sends it again later. */
        public boolean isRetriable() {
            return code() == ReasonCode.QUOTA_EXCEEDED;
        }
    }

    private final Reason reason;

    public RefusedException(Reason reason, String text) {
        super(text, null, false, false);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }

    @Override
    public String getMessage() {
        return Objects.requireNonNull(super.getMessage());
    }
}
