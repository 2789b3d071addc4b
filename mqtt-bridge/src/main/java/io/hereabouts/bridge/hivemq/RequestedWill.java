package io.hereabouts.bridge.hivemq;

import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.Optional;

/**
 * The will in a CONNECT. HiveMQ publishes wills without calling the inbound interceptor and without its rule on topics
 * that begin with {@code $}, and would deliver one about an entity to plain subscribers only. So a will is checked here
 * like a PUBLISH, and one about an entity is taken from HiveMQ. A will on a bridged topic stays with HiveMQ for the
 * clients of this one. Whether the client may publish the will is decided later, when it is known who the client is.
 *
 * @param refused why the will is refused, if it is
 * @param spatial the will, if it is about an entity and not refused
 * @param bridged the will, if it is for the clients of other edges, too
 */
record RequestedWill(Optional<RefusedWill> refused, Optional<ClientWill> spatial, Optional<ClientWill> bridged) {

    static final RequestedWill PLAIN = new RequestedWill(Optional.empty(), Optional.empty(), Optional.empty());

    static RequestedWill refused(PublishRules.Refuse refusal) {
        return new RequestedWill(Optional.of(RefusedWill.of(refusal)), Optional.empty(), Optional.empty());
    }

    static RequestedWill refused(String metricTag, ReasonCode code, String reason) {
        return new RequestedWill(
                Optional.of(new RefusedWill(metricTag, code, reason)), Optional.empty(), Optional.empty());
    }
}
