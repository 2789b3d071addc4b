package io.hereabouts.testkit.mqtt;

import com.hivemq.client.mqtt.datatypes.MqttUtf8String;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5MessageException;
import com.hivemq.client.mqtt.mqtt5.message.Mqtt5ReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5Disconnect;
import com.hivemq.client.mqtt.mqtt5.message.publish.puback.Mqtt5PubAck;
import com.hivemq.client.mqtt.mqtt5.message.publish.pubrec.Mqtt5PubRec;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAck;
import java.util.Optional;

/**
 * The outcome of an MQTT request: its acknowledgement, or the DISCONNECT that arrived instead.
 *
 * @param code the reason code; -1 if the request failed without one, for example because the connection was lost
 * @param reason the reason string of a refusal, or an empty string
 */
public record Ack(int code, String reason) {

    /** The outcome with reason code 0x00 (Success). */
    public static final Ack SUCCESS = new Ack(0, "");

    public static Ack granted(int qos) {
        return new Ack(qos, "");
    }

    /** Returns whether the request failed: with a reason code of 0x80 or higher, or without any reason code. */
    public boolean refused() {
        return code < 0 || code >= 0x80;
    }

    /**
     * Returns the outcome of a request that failed with this exception of the MQTT client. The reason code is read from
     * the SUBACK, PUBACK, PUBREC or DISCONNECT in the exception's causes.
     */
    public static Ack of(Throwable failure) {
        Throwable cause = failure;
        while (!(cause instanceof Mqtt5MessageException) && cause.getCause() != null) {
            cause = cause.getCause();
        }
        Object packet = cause instanceof Mqtt5MessageException e ? e.getMqttMessage() : cause;
        return switch (packet) {
            case Mqtt5SubAck suback -> of(suback.getReasonCodes().get(0), suback.getReasonString());
            case Mqtt5PubAck puback -> of(puback.getReasonCode(), puback.getReasonString());
            case Mqtt5PubRec pubrec -> of(pubrec.getReasonCode(), pubrec.getReasonString());
            case Mqtt5Disconnect disconnect -> of(disconnect.getReasonCode(), disconnect.getReasonString());
            default -> new Ack(-1, String.valueOf(packet));
        };
    }

    private static Ack of(Mqtt5ReasonCode code, Optional<MqttUtf8String> reason) {
        return new Ack(code.getCode(), reason.map(Object::toString).orElse(""));
    }
}
