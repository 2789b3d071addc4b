package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.packet.ApplicationMessage;
import java.util.concurrent.CompletableFuture;

/**
 * Processes the PUBLISH and PUBREL packets of one connection. The methods are called on the connection's event loop, so
 * they must not block.
 */
public interface PublishIntake {

    /**
     * Starts the slow part of the work on the next PUBLISH on another thread, unless it has already begun. The caller
     * should wait for the result before it calls {@link #received}, which otherwise does that work itself.
     */
    default CompletableFuture<Void> prepare(ApplicationMessage message) {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Processes a PUBLISH.
     *
     * @param packetId ignored at QoS 0
     * @return a future that completes when the PUBLISH may be acknowledged. If it fails with a
     *     {@link RefusedException}, the client gets that error. After any other failure the client must be
     *     disconnected, so that it sends the message again.
     */
    CompletableFuture<Void> received(int packetId, ApplicationMessage message);

    /**
     * Returns a future that completes when the messages so far have been passed to the producer. That takes time only
     * if a rule derives publications from one of them, or its geofence is an entity. The future never fails.
     */
    default CompletableFuture<Void> sent() {
        return CompletableFuture.completedFuture(null);
    }

    /** Counts a PUBLISH of QoS 0 that is not passed to {@link #received}, because the connection is closing. */
    void dropped();

    /** Processes a PUBREL. The result completes when the PUBCOMP may be sent. */
    CompletableFuture<Void> released(int packetId);
}
