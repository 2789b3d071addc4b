package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.packet.ApplicationMessage;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Processes the PUBLISH and PUBREL packets of one connection. The methods are called on the connection's event loop, so
 * they must not block.
 */
public interface PublishIntake {

    /**
     * Converts a PUBLISH into its records: first the message itself, and then the publications that a rule derives from
     * it. The caller must write or abandon these records before it prepares the next PUBLISH.
     *
     * @param packetId ignored at QoS 0
     * @param packetBytes the size of the packet for the rate limit
     * @return at least one record. The future never fails. It is complete at once, unless a list or a large payload is
     *     read on a pool of threads, or the area of an entity is looked up.
     */
    CompletableFuture<List<PreparedRecord>> prepare(int packetId, ApplicationMessage message, int packetBytes);

    /**
     * Asks for the permit to write one replayed record, which takes longer while routers or trackers lag. The future
     * never fails. Cancel it to stop waiting.
     */
    CompletableFuture<Void> replayPermit();

    /** Counts records of QoS 0 that are never written, because their connection has closed or is closing. */
    void dropped(int records);

    /** Frees the packet id of a PUBLISH of QoS 2. The result completes when the client may use that id again. */
    CompletableFuture<Void> released(int packetId);
}
