package io.hereabouts.router;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.EdgesLog;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.HealthCheck;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The edges whose lease was renewed within {@code router.edge-timeout}. That time is measured from the last record of
 * the Kafka topic {@code edges}, by Kafka's clock, so that all routers that have read equally far agree. Thread-safe.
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
     * Reads {@code edges} to its end, then follows it.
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
