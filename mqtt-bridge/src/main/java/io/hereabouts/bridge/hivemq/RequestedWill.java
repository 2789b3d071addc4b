package io.hereabouts.bridge.hivemq;

import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.Optional;

/**
 * The will in a CONNECT. HiveMQ would publish one about an entity or on a bridged topic to its own plain subscribers
 * only, and without its rule on topics that begin with {@code $}. So a will is checked here like a PUBLISH, and taken
 * from HiveMQ if a PUBLISH would be. Whether the client may publish it is decided later, when it is known who the
 * client is.
 *
 * @param refused why the will is refused, if it is
 * @param taken the will, if the edge publishes it
 */
record RequestedWill(Optional<RefusedWill> refused, Optional<ClientWill> taken) {

    static final RequestedWill PLAIN = new RequestedWill(Optional.empty(), Optional.empty());

    static RequestedWill refused(PublishRules.Refuse refusal) {
        return new RequestedWill(Optional.of(RefusedWill.of(refusal)), Optional.empty());
    }

    static RequestedWill refused(String metricTag, ReasonCode code, String reason) {
        return new RequestedWill(Optional.of(new RefusedWill(metricTag, code, reason)), Optional.empty());
    }
}
