package io.hereabouts.bridge.hivemq;

import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.Locale;

/**
 * Why a CONNECT is refused for its will.
 *
 * @param counted tag of the counter
 * @param code reason code of the CONNACK
 */
record RefusedWill(String counted, ReasonCode code, String reason) {

    /** For what would be refused as a PUBLISH. */
    static RefusedWill of(PublishRules.Refuse wrong) {
        return new RefusedWill(
                "will_" + wrong.reason().name().toLowerCase(Locale.ROOT), wrong.code(), "will: " + wrong.text());
    }
}
