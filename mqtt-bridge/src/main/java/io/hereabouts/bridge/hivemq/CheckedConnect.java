package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.connect.WillPublishPacket;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The will and the location of a CONNECT, as far as {@link ConnectChecks} has checked them.
 *
 * @param refused why the CONNECT is refused, if it is
 * @param will the will, if the edge publishes it
 * @param location the client's location; null if the CONNECT has none
 * @param unparsed a will that was taken from HiveMQ, and waits for the client's authentication
 */
record CheckedConnect(
        Optional<RefusedConnect> refused,
        Optional<ClientWill> will,
        @Nullable ReportedLocation location,
        @Nullable WillPublishPacket unparsed) {

    static final CheckedConnect PLAIN = new CheckedConnect(Optional.empty(), Optional.empty(), null, null);

    static CheckedConnect refused(RefusedConnect why) {
        return new CheckedConnect(Optional.of(why), Optional.empty(), null, null);
    }

    static CheckedConnect refused(String metricTag, ReasonCode code, String reason) {
        return refused(new RefusedConnect(metricTag, code, reason));
    }
}
