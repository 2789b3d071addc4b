package io.hereabouts.bridge.cluster;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.EdgeEvent;
import io.hereabouts.runtime.kafka.EdgeRegistry;
import io.hereabouts.runtime.kafka.EdgesLog;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.HealthCheck;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows what is written about this edge in the Kafka topic {@code edges}, on a thread of its own. It triggers a
 * renewal on a ping, and detects when the edge has lost the lease: to another process that took over when this one did
 * not answer, or to a resolver that expired the lease.
 */
final class LeaseWatch implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseWatch.class);

    /**
     * Records of another process after which the lease is lost. One is not enough: a process that claims the lease too
     * late writes one, then finds the claim before its own and gives up.
     */
    private static final int RIVAL_HEARTBEATS = 2;

    private final EdgesLog log;
    private final EdgeId edge;
    private final String run;
    private final String before;
    private final Map<String, Integer> rivals = new HashMap<>();
    private final Runnable onPing;
    private final BiConsumer<Loss, String> lost;
    private final TopicFollower follower;

    /** Whether it is closed, or has reported a loss. */
    private volatile boolean done;

    /** How a lease is lost. */
    public enum Loss {
        /** Another process has it. */
        SUPERSEDED,
        /** A resolver has expired it. */
        EXPIRED
    }

    private LeaseWatch(
            EdgesLog log, EdgeId edge, String run, String before, Runnable onPing, BiConsumer<Loss, String> lost) {
        this.log = log;
        this.edge = edge;
        this.run = run;
        this.before = before;
        this.onPing = onPing;
        this.lost = lost;
        this.follower = log.follower(() -> log.read(this::read));
    }

    /**
     * Begins where the log stands.
     *
     * @param log closed with the watch
     * @param run of this process
     * @param before run of the process that had the lease before and did not answer; if it wakes up, it has to end, not
     *     this one
     * @param onPing called when the lease is to be renewed
     * @param lost called once, from the thread of the watch, with the reason
     */
    static LeaseWatch start(
            EdgesLog log, EdgeId edge, String run, String before, Runnable onPing, BiConsumer<Loss, String> lost) {
        LeaseWatch watch = new LeaseWatch(log, edge, run, before, onPing, lost);
        watch.follower.start();
        return watch;
    }

    /** The health of its thread. */
    HealthCheck health() {
        return follower;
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
                        && !lease.run().equals(before)
                        && rivals.merge(lease.run(), 1, Integer::sum) >= RIVAL_HEARTBEATS) {
                    lose(Loss.SUPERSEDED, "it runs on host " + lease.host() + " now");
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

    /** Ends; what is written about the edge from now on does not count. */
    @Override
    public void close() {
        done = true;
        follower.close();
    }
}
