package io.hereabouts.bridge.cluster;

import io.hereabouts.cluster.lease.EdgeEvent;
import io.hereabouts.cluster.lease.EdgeRegistry;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.HealthCheck;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows this edge's records in the Kafka topic {@code edges}, on its own thread.
 *
 * <p>When a starting process with the same edge id sends a ping, the watch triggers a renewal of the lease as the
 * answer. The watch also detects the loss of the lease, either because such a process has taken over, or because a
 * resolver has deleted the expired lease.
 */
final class LeaseWatch implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseWatch.class);

    /**
     * The number of heartbeats from another process with this edge id after which the lease counts as lost. One
     * heartbeat is not enough: if two processes start at the same time, the loser writes one heartbeat before it gives
     * up.
     */
    private static final int RIVAL_HEARTBEATS = 2;

    private final EdgesLog log;
    private final EdgeId edge;
    private final String run;
    private final String previousRun;
    private final Map<String, Integer> rivals = new HashMap<>();
    private final Runnable onPing;
    private final BiConsumer<Loss, String> lost;
    private final TopicFollower follower;

    /** True once the watch is closed or has reported a loss. Later records are ignored. */
    private volatile boolean done;

    private volatile Map<String, Long> zoneErrors;

    public enum Loss {
        /** Another process has taken over the lease. */
        SUPERSEDED,
        /** A resolver has deleted the lease, because it was not renewed for {@code edge.expiry}. */
        EXPIRED
    }

    private LeaseWatch(
            EdgesLog log, EdgeId edge, String run, String previousRun, Runnable onPing, BiConsumer<Loss, String> lost) {
        this.log = log;
        this.edge = edge;
        this.run = run;
        this.previousRun = previousRun;
        this.onPing = onPing;
        this.lost = lost;
        this.zoneErrors = log.registry().zoneErrors();
        this.follower = log.follower(() -> {
            log.read(this::read);
            zoneErrors = log.registry().zoneErrors();
        });
    }

    /**
     * Starts watching at the current position of {@code log}.
     *
     * @param log the reader of the Kafka topic {@code edges}, which is closed together with the watch
     * @param run the run id of this process
     * @param previousRun the run id of the previous holder of the lease. Its heartbeats are ignored, because that
     *     process must stop if it resumes.
     * @param onPing is called when the lease must be renewed to answer a ping
     * @param lost is called with the cause and a message when the lease is lost: at most once, on the watch's thread
     */
    static LeaseWatch start(
            EdgesLog log, EdgeId edge, String run, String previousRun, Runnable onPing, BiConsumer<Loss, String> lost) {
        LeaseWatch watch = new LeaseWatch(log, edge, run, previousRun, onPing, lost);
        watch.follower.start();
        return watch;
    }

    HealthCheck health() {
        return follower;
    }

    /** See {@link EdgeRegistry#zoneErrors}. Thread-safe. */
    Map<String, Long> zoneErrors() {
        return zoneErrors;
    }

    private void read(EdgeEvent event) {
        if (!event.edge().equals(edge) || done) {
            return;
        }
        EdgeRegistry.Lease lease = log.registry().lease(edge);
        switch (event.kind()) {
            case PING -> onPing.run();
            case HEARTBEAT -> {
                if (lease != null
                        && !lease.run().equals(run)
                        && !lease.run().equals(previousRun)
                        && rivals.merge(lease.run(), 1, Integer::sum) >= RIVAL_HEARTBEATS) {
                    lose(Loss.SUPERSEDED, "an edge with the same edge.id is now running on host " + lease.host() + "");
                }
            }
            case LEASE_DELETED ->
                lose(Loss.EXPIRED, "a resolver removed it after edge.expiry without a heartbeat; start it again");
            case REMOVAL -> LOG.debug("Removal of edge {}", edge);
        }
    }

    private void lose(Loss loss, String why) {
        done = true;
        lost.accept(loss, "edge '" + edge + "' has lost its lease: " + why);
    }

    /** Stops watching. Later records about the edge are ignored. */
    @Override
    public void close() {
        done = true;
        follower.close();
    }
}
