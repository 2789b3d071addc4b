package io.hereabouts.bridge.cluster;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.EdgeEvent;
import io.hereabouts.runtime.kafka.EdgeRegistry;
import io.hereabouts.runtime.kafka.EdgesLog;
import io.hereabouts.schemas.kafka.Keys;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acquires the lease of an edge id for a process that starts. First it pings the holder: a live process renews the
 * lease at once; one that does not answer within {@link #PING_TIMEOUT} is presumed dead, and this one takes over. Of
 * two that start at the same time, the first in the order of the Kafka topic {@code edges} gets the lease. While a
 * resolver removes the edge because its lease has expired, this waits. No clocks are compared.
 */
final class LeaseClaim {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClaim.class);

    /** Within this time an edge that lives renews its lease when it is asked. */
    static final Duration PING_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration REMOVAL_TIMEOUT = Duration.ofSeconds(60);

    private final EdgesLog log;
    private final EdgeId edge;
    private final Duration removalTimeout;
    private long own;
    private EdgeRegistry.@Nullable Lease rival;
    private EdgeRegistry.@Nullable Removal removal;

    private LeaseClaim(EdgesLog log, EdgeId edge, Duration removalTimeout) {
        this.log = log;
        this.edge = edge;
        this.removalTimeout = removalTimeout;
    }

    /**
     * Takes the lease.
     *
     * @param lease of the claiming process
     * @return the run of the process that had it and did not answer; empty if nobody had it
     * @throws IllegalStateException if another process has it, naming its host, or no resolver finishes a removal
     */
    static String take(EdgesLog log, EdgeId edge, byte[] lease) throws InterruptedException {
        return take(log, edge, lease, REMOVAL_TIMEOUT);
    }

    /** As above, with the time that a removal may take. */
    static String take(EdgesLog log, EdgeId edge, byte[] lease, Duration removalTimeout) throws InterruptedException {
        return new LeaseClaim(log, edge, removalTimeout).take(lease);
    }

    private String take(byte[] lease) throws InterruptedException {
        log.readToEnd();
        while (true) {
            awaitRemoval();
            refuseIfAlive();
            EdgeRegistry.Lease before = log.registry().lease(edge);
            long seen = log.registry().end();
            rival = null;
            own = log.write(Keys.lease(edge), lease);
            log.readTo(own, event -> recordPreceding(event, seen));
            if (rival != null) {
                throw alreadyRunning(rival);
            }
            if (removal == null || !removal.phase().isExclusive()) {
                return before == null ? "" : before.run();
            }
        }
    }

    private void recordPreceding(EdgeEvent event, long seen) {
        EdgeRegistry.Lease lease = log.registry().lease(edge);
        if (!event.edge().equals(edge) || event.kind() != EdgeEvent.Kind.HEARTBEAT || lease == null) {
            return;
        }
        if (lease.offset() == own) {
            removal = log.registry().removal(edge);
        } else if (lease.offset() >= seen && lease.offset() < own) {
            rival = lease;
        }
    }

    private void awaitRemoval() {
        if (isBeingRemoved()) {
            LOG.warn("Waiting for the removal of edge {}, whose lease was older than edge.expiry", edge);
            if (!log.await(() -> !isBeingRemoved(), removalTimeout)) {
                throw new IllegalStateException("edge '" + edge + "' is being removed, because its lease was older than"
                        + " edge.expiry, and no resolver has finished that within " + removalTimeout.toSeconds()
                        + " s");
            }
        }
    }

    private boolean isBeingRemoved() {
        EdgeRegistry.Removal now = log.registry().removal(edge);
        return now != null && now.phase().isExclusive();
    }

    private void refuseIfAlive() throws InterruptedException {
        if (log.registry().lease(edge) == null) {
            return;
        }
        long pingOffset = log.write(Keys.leasePing(edge), null);
        log.readTo(pingOffset, event -> {});
        if (log.await(() -> renewedSince(pingOffset) != null, PING_TIMEOUT)) {
            throw alreadyRunning(Objects.requireNonNull(renewedSince(pingOffset)));
        }
        LOG.info("Taking over the lease of edge {}: its holder does not respond", edge);
    }

    private EdgeRegistry.@Nullable Lease renewedSince(long pingOffset) {
        EdgeRegistry.Lease lease = log.registry().lease(edge);
        return lease == null || lease.offset() < pingOffset ? null : lease;
    }

    private IllegalStateException alreadyRunning(EdgeRegistry.Lease holder) {
        return new IllegalStateException(
                "edge '" + edge + "' runs already on host " + holder.host() + "; give each edge an edge.id of its own");
    }
}
