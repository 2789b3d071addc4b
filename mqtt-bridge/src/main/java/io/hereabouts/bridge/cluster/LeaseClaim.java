package io.hereabouts.bridge.cluster;

import io.hereabouts.cluster.lease.EdgeEvent;
import io.hereabouts.cluster.lease.EdgeRegistry;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.kafka.Keys;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acquires the lease of an edge id for a starting process. The process first pings the current holder through the Kafka
 * topic {@code edges}. A live holder answers by renewing the lease at once. Without an answer within
 * {@link #PING_TIMEOUT}, the new process takes over.
 *
 * <p>If two processes start at the same time, the process whose record comes first in {@code edges} gets the lease.
 * While a resolver is removing the edge because its lease has expired, the new process waits. The clocks of different
 * hosts are never compared.
 */
final class LeaseClaim {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClaim.class);

    /** The time within which a live edge must answer a ping by renewing its lease. */
    static final Duration PING_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration REMOVAL_TIMEOUT = Duration.ofSeconds(60);

    private final EdgesLog log;
    private final EdgeId edge;
    private final Duration removalTimeout;
    private long claimOffset;
    private EdgeRegistry.@Nullable Lease rival;
    private EdgeRegistry.@Nullable Removal removal;

    private LeaseClaim(EdgesLog log, EdgeId edge, Duration removalTimeout) {
        this.log = log;
        this.edge = edge;
        this.removalTimeout = removalTimeout;
    }

    /**
     * Acquires the lease, and blocks until that has succeeded or failed.
     *
     * @param lease the encoded lease of the claiming process
     * @return the run id of the previous holder, which did not answer the ping; empty if there was no holder
     * @throws IllegalStateException if a live process holds the lease, or if the edge is being removed and no resolver
     *     finishes the removal in time
     */
    static String take(EdgesLog log, EdgeId edge, byte[] lease) throws InterruptedException {
        return take(log, edge, lease, REMOVAL_TIMEOUT);
    }

    /** Acquires the lease, and waits at most {@code removalTimeout} for a removal of the edge to finish. */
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
            claimOffset = log.write(Keys.lease(edge), lease);
            log.readTo(claimOffset, event -> recordPreceding(event, seen));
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
        if (lease.offset() == claimOffset) {
            removal = log.registry().removal(edge);
        } else if (lease.offset() >= seen && lease.offset() < claimOffset) {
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
        return lease == null || lease.offset() < pingOffset || lease.stopped() ? null : lease;
    }

    private IllegalStateException alreadyRunning(EdgeRegistry.Lease holder) {
        return new IllegalStateException("edge '" + edge + "' is already running on host " + holder.host()
                + "; give each edge an edge.id of its own");
    }
}
