package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.connect.WillPublishPacket;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Will and location of a CONNECT. HiveMQ would publish a will about an entity or on a bridged topic to its own plain
 * subscribers only, and without its rule on topics that begin with {@code $}. So a will is checked here like a PUBLISH,
 * and taken from HiveMQ if a PUBLISH would be. Whether the client may publish it is decided later, when it is known who
 * the client is.
 *
 * @param refused why the CONNECT is refused, if it is
 * @param will the will, if the edge publishes it
 * @param location of the client; null if the CONNECT has none
 * @param deferred a will that is taken from HiveMQ but not checked yet, because its device rule needs the user
 */
record CheckedConnect(
        Optional<RefusedConnect> refused,
        Optional<ClientWill> will,
        @Nullable ReportedLocation location,
        @Nullable WillPublishPacket deferred) {

    CheckedConnect(Optional<RefusedConnect> refused, Optional<ClientWill> will) {
        this(refused, will, null, null);
    }

    static final CheckedConnect PLAIN = new CheckedConnect(Optional.empty(), Optional.empty());

    static CheckedConnect refused(PublishRules.Refuse refusal) {
        return new CheckedConnect(Optional.of(RefusedConnect.of(refusal)), Optional.empty());
    }

    static CheckedConnect refused(String metricTag, ReasonCode code, String reason) {
        return new CheckedConnect(Optional.of(new RefusedConnect(metricTag, code, reason)), Optional.empty());
    }

    CheckedConnect at(@Nullable ReportedLocation ofConnect) {
        return new CheckedConnect(refused, will, ofConnect, deferred);
    }
}
