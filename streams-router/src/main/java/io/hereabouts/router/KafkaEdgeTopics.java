package io.hereabouts.router;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out from Kafka which edges have a Kafka topic for deliveries, and which edges are alive. Only the Kafka topics
 * of edges that were passed to {@link #of} are checked, on demand and periodically in the background.
 */
final class KafkaEdgeTopics implements EdgeTopics, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaEdgeTopics.class);
    /**
     * The maximum time to wait for Kafka to describe a topic. It is generous, because a timeout ends the waiting stream
     * thread, whose partitions must then be loaded again.
     */
    private static final Duration DESCRIBE_TIMEOUT = Duration.ofSeconds(20);

    private static final Duration NEGATIVE_CACHE_TTL = Duration.ofSeconds(1);

    private final TopicCatalogue catalogue;
    private final Admin admin;
    private final EdgeLiveness liveness;
    private final Map<EdgeId, EdgeTopic> topics = new ConcurrentHashMap<>();
    private final ScheduledExecutorService checks =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("hereabouts-router-edges"));

    KafkaEdgeTopics(RouterConfig config) {
        this.catalogue = config.topics();
        this.liveness = EdgeLiveness.follow(config);
        this.admin = Admin.create(config.kafka().base("hereabouts-router-edges"));
        CriticalThreads.repeat(checks, config.edgeCheckInterval(), this::checkAll);
    }

    @Override
    public EdgeTopic of(EdgeId edge) {
        return topics.computeIfAbsent(edge, e -> new EdgeTopic(catalogue.deliveries(e)));
    }

    @Override
    public boolean checkExists(EdgeTopic topic) {
        long now = System.nanoTime();
        if (topic.exists()) {
            return true;
        }
        if (topic.wasMissedSince(now - NEGATIVE_CACHE_TTL.toNanos())) {
            return false;
        }
        return update(topic, admin.describeTopics(List.of(topic.name())).topicNameValues());
    }

    @Override
    public boolean isAlive(EdgeId edge) {
        return liveness.isAlive(edge);
    }

    @Override
    public void clearNegativeCache() {
        topics.values().forEach(EdgeTopic::forgetMiss);
    }

    /** Returns the health check of the thread that follows the Kafka topic {@code edges}. */
    HealthCheck health() {
        return liveness.health();
    }

    private void checkAll() {
        try {
            List<EdgeTopic> checked = List.copyOf(topics.values());
            Map<String, KafkaFuture<TopicDescription>> results = admin.describeTopics(
                            checked.stream().map(EdgeTopic::name).toList())
                    .topicNameValues();
            Map<String, String> unknown = new TreeMap<>();
            for (EdgeTopic topic : checked) {
                try {
                    update(topic, results);
                } catch (TimeoutException e) {
                    // Timeouts are not logged here. They mean that Kafka is down, which the process logs once.
                    if (!(e.getCause() instanceof TimeoutException
                            || e.getCause() instanceof java.util.concurrent.TimeoutException)) {
                        unknown.put(topic.name(), String.valueOf(e.getCause()));
                    }
                }
            }
            if (!unknown.isEmpty()) {
                LOG.warn("Failed to describe these Kafka topics: {}", unknown);
            }
        } catch (InterruptException e) {
            LOG.debug("Stopped checking the Kafka topics of the edges");
        } catch (RuntimeException e) {
            LOG.warn("Failed to check the Kafka topics of the edges: {}", e.toString());
        }
    }

    private static boolean update(EdgeTopic topic, Map<String, KafkaFuture<TopicDescription>> results) {
        try {
            Objects.requireNonNull(results.get(topic.name())).get(DESCRIBE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            topic.seen();
            return true;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof UnknownTopicOrPartitionException) {
                topic.missing(System.nanoTime());
                return false;
            }
            throw new TimeoutException("Failed to describe Kafka topic " + topic.name(), e.getCause());
        } catch (java.util.concurrent.TimeoutException e) {
            throw new TimeoutException("Timed out describing Kafka topic " + topic.name(), e);
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }

    @Override
    public void close() {
        liveness.close();
        checks.shutdownNow();
        admin.close(Duration.ofSeconds(5));
    }
}
