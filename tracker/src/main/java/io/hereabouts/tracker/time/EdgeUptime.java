package io.hereabouts.tracker.time;

import io.hereabouts.cluster.lease.EdgeRegistry.Lease;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.UptimePeriod;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Derives the {@link Uptime}, the periods in which devices could publish, from the heartbeats of all edges. Two
 * consecutive heartbeats of one process prove that its edge was serving between them. Overlapping periods of different
 * edges are merged, so a rolling restart does not count as an outage. Not thread-safe.
 */
final class EdgeUptime {

    /** The age in milliseconds at which the checkpoint is replaced. Kafka keeps heartbeats for ten times as long. */
    private static final long CHECKPOINT_INTERVAL = Duration.ofMinutes(1).toMillis();

    private final Map<EdgeId, Lease> lastHeartbeats = new HashMap<>();
    private Uptime current = Uptime.NONE;
    private long lastAppendedAt = Long.MAX_VALUE;

    Uptime current() {
        return current;
    }

    /** Applies a heartbeat. Heartbeats must be passed in their order in the Kafka topic {@code edges}. */
    void onHeartbeat(EdgeId edge, Lease lease) {
        lastAppendedAt = lease.appendedAt();
        discardFuture();
        // An edge acquires its lease early in its startup, but advertises an address only once it accepts clients.
        // It writes its last heartbeat after it has closed their connections.
        if (lease.http().isEmpty() || lease.stopped()) {
            return;
        }
        long now = lease.appendedAt();
        lastHeartbeats
                .values()
                .removeIf(last -> now - last.appendedAt() > Uptime.MAX_HEARTBEAT_GAP || now < last.appendedAt());
        Lease before = lastHeartbeats.put(edge, lease);
        if (before != null && before.run().equals(lease.run())) {
            current = current.plus(before.appendedAt(), now);
        }
    }

    /** Adds the periods of a checkpoint, whose heartbeats may have been deleted by compaction. */
    void restore(List<UptimePeriod> checkpoint) {
        checkpoint.forEach(period -> current = current.plus(period.getSince(), period.getUntil()));
        discardFuture();
    }

    private void discardFuture() {
        if (ClockSetBack.isBetween(current.until(), lastAppendedAt)) {
            current = current.setBackTo(lastAppendedAt);
        }
    }

    /** Returns whether the current uptime ends at least a minute before or after the last checkpoint. */
    boolean isCheckpointDue(List<UptimePeriod> checkpoint) {
        long until = checkpoint.isEmpty() ? 0 : checkpoint.getLast().getUntil();
        return Math.abs(current.until() - until) >= CHECKPOINT_INTERVAL;
    }
}
