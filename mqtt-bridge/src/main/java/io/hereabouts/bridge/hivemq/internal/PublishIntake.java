package io.hereabouts.bridge.hivemq.internal;

import com.hivemq.extension.sdk.api.packets.publish.PublishPacket;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Decides on the PUBLISH packets of one connection. Called on its event loop; nothing may block. */
public interface PublishIntake {

    /** What becomes of a PUBLISH. */
    sealed interface Outcome {}

    /**
     * HiveMQ delivers and acknowledges it, without the user properties that have these names; not before {@code after}.
     */
    record ToBroker(List<String> stripped, CompletableFuture<Void> after) implements Outcome {}

    /** It is acknowledged when this completes; if that fails or takes too long, the client is disconnected. */
    record Taken(CompletableFuture<Void> stored) implements Outcome {}

    /**
     * It is answered with an error, or dropped at QoS 0. In MQTT 3 it is acknowledged, unless the code is 0x97.
     *
     * @param code of the acknowledgement, or else of a DISCONNECT
     * @param after what the answer waits for
     */
    record Refused(ReasonCode code, String reason, CompletableFuture<Void> after) implements Outcome {}

    /** If {@link Taken#stored} fails with this, the PUBLISH is answered as if it had been {@link Refused}. */
    final class RefusedLaterException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        final ReasonCode code;

        public RefusedLaterException(ReasonCode code, String reason) {
            super(reason, null, false, false);
            this.code = code;
        }
    }

    Outcome received(PublishPacket publish);

    /** A QoS 2 packet id is free again; completes when the client may be answered. */
    CompletableFuture<Void> released(int packetId);
}
