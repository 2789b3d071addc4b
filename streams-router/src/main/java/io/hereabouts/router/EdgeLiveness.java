package io.hereabouts.router;

import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.HealthCheck;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the Kafka topic {@code edges} to find out which edges are alive. An edge is alive if it has renewed its lease
 * within {@code router.edge-timeout}.
 *
 * <p>The timeout is measured back from the log append time of the newest record, and not from the local clock. All
 * routers that have read the same records therefore agree. Thread-safe.
 */
final class EdgeLiveness implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EdgeLiveness.class);

    private final EdgesLog log;
    private final Duration timeout;
    private final TopicFollower follower;
    private volatile Set<EdgeId> alive = Set.of();

    private EdgeLiveness(EdgesLog log, Duration timeout) {
        this.log = log;
        this.timeout = timeout;
        this.follower = log.follower(() -> {
            log.read(event -> {});
            update();
        });
    }

    /**
     * Reads the Kafka topic {@code edges} to its end, and then keeps reading it on a background thread.
     *
     * @throws KafkaException if Kafka does not answer
     */
    static EdgeLiveness follow(RouterConfig config) {
        EdgesLog log = new EdgesLog(config.kafka(), "hereabouts-router-edge-liveness", config.topics());
        try {
            log.readToEnd();
        } catch (KafkaException e) {
            log.close();
            throw e;
        }
        EdgeLiveness liveness = new EdgeLiveness(log, config.edgeTimeout());
        liveness.update();
        liveness.follower.start();
        return liveness;
    }

    boolean isAlive(EdgeId edge) {
        return alive.contains(edge);
    }

    HealthCheck health() {
        return follower;
    }

    private void update() {
        Set<EdgeId> now = new HashSet<>(log.registry().leases().keySet());
        log.registry().expired(timeout).forEach(now::remove);
        if (!now.equals(alive)) {
            LOG.info("Live edges: {}", now);
            alive = now;
        }
    }

    @Override
    public void close() {
        follower.close();
    }
}
