package io.hereabouts.bridge.session;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.runtime.session.SessionRegistry;
import io.hereabouts.runtime.session.StoredClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.Executor;

/**
 * Who, where and when the sessions of an edge are: all that differs between a running edge and a simulated one, but for
 * its ports.
 *
 * @param run identifies this process among all that have or had the edge's id
 * @param loop the edge's thread
 */
record EdgeContext(
        Peers peers, String run, Executor loop, InstantSource clock, EdgeMetrics metrics, EdgeConfig.Timing timing) {

    String id() {
        return peers.self().value();
    }

    SessionRegistry registry() {
        return peers.registry();
    }

    long now() {
        return clock.millis();
    }

    /** When the connection of a stored session ended; for one that was open, when its edge was last heard of. */
    long disconnectedAt(StoredClaim stored, SessionCursor cursor) {
        SessionRegistry.Checkpoint last = registry().checkpoints().get(stored.edge());
        return Objects.requireNonNullElse(
                cursor.getDisconnectedAt(), last == null ? now() : Math.min(now(), last.appendedAt()));
    }
}
