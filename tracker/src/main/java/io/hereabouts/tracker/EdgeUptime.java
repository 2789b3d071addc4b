package io.hereabouts.tracker;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.EdgeRegistry.Lease;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Derives the current {@link Uptime} from the heartbeats of all edges. Two consecutive heartbeats of one process prove
 * that its edge was serving between them. The periods of different edges join if they overlap, so a rolling restart is
 * no outage. Not thread-safe.
 */
final class EdgeUptime {

    /** An edge sends a heartbeat every 10 s. A longer pause means that the edge or Kafka was not working. */
    private static final long MAX_HEARTBEAT_GAP = Duration.ofSeconds(15).toMillis();

    /** @param uptime the period that ends with the last heartbeat of the process */
    private record EdgeRun(String id, Uptime uptime) {}

    private final Map<EdgeId, EdgeRun> runs = new HashMap<>();
    private Uptime current = Uptime.NONE;

    /** The latest period that the heartbeats prove. */
    Uptime current() {
        return current;
    }

    /** Takes the next heartbeat in the Kafka topic {@code edges}. */
    void onHeartbeat(EdgeId edge, Lease lease) {
        // An edge takes its lease early in its start, but advertises an address only when it accepts clients.
        if (lease.http().isEmpty()) {
            return;
        }
        long now = lease.appendedAt();
        runs.values().removeIf(run -> now - run.uptime.until() > MAX_HEARTBEAT_GAP);
        EdgeRun before = runs.get(edge);
        if (before == null || !before.id.equals(lease.run())) {
            runs.put(edge, new EdgeRun(lease.run(), new Uptime(now, now)));
            return;
        }
        boolean overlaps = before.uptime.since() <= current.until();
        current = new Uptime(overlaps ? Math.min(before.uptime.since(), current.since()) : before.uptime.since(), now);
        runs.put(edge, new EdgeRun(lease.run(), current));
    }
}
