package io.hereabouts.bridge.hivemq.internal;

import com.hivemq.extension.sdk.api.packets.connect.ConnackReasonCode;
import com.hivemq.extension.sdk.api.packets.disconnect.DisconnectReasonCode;
import com.hivemq.extension.sdk.api.packets.subscribe.SubackReasonCode;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.Arrays;

/** Reason codes as HiveMQ has them; one that a packet may not carry becomes "unspecified error". Stateless. */
public final class ReasonCodes {

    private ReasonCodes() {}

    public static SubackReasonCode suback(ReasonCode code) {
        return as(SubackReasonCode.UNSPECIFIED_ERROR, code);
    }

    public static ConnackReasonCode connack(ReasonCode code) {
        return as(ConnackReasonCode.UNSPECIFIED_ERROR, code);
    }

    public static DisconnectReasonCode disconnect(ReasonCode code) {
        return as(DisconnectReasonCode.UNSPECIFIED_ERROR, code);
    }

    /** HiveMQ has the names of the specification, too. */
    static <E extends Enum<E>> E as(E fallback, ReasonCode code) {
        return Arrays.stream(fallback.getDeclaringClass().getEnumConstants())
                .filter(known -> known.name().equals(code.name()))
                .findFirst()
                .orElse(fallback);
    }
}
