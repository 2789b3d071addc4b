package io.hereabouts.bridge.hivemq;

import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.Locale;

/**
 * Why a CONNECT is refused for its will or its location.
 *
 * @param metricTag tag of the counter
 * @param code reason code of the CONNACK
 */
record RefusedConnect(String metricTag, ReasonCode code, String reason) {

    /** For what would be refused as a PUBLISH. */
    static RefusedConnect of(PublishRules.Refuse refusal) {
        return new RefusedConnect(
                "will_" + refusal.reason().name().toLowerCase(Locale.ROOT), refusal.code(), "will: " + refusal.text());
    }
}
