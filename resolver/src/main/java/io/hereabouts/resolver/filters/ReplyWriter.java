package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.avro.specific.SpecificRecord;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The writer that sends replies and status updates to the Kafka topic of each edge.
 *
 * <p>A send to a Kafka topic that does not exist blocks the caller, and the topic of a removed edge no longer exists.
 * This class therefore has its own thread and producer, and sends only to topics that existed within the last 5
 * seconds. A reply that cannot be sent is counted and dropped, because a live edge retries its request. No edge asks
 * for a status, so its sender is told of a failure.
 *
 * <p>Thread-safe. No method but {@link #close} blocks.
 */
final class ReplyWriter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ReplyWriter.class);
    private static final long EXISTS_TTL_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long MISSING_TTL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int DESCRIBE_TIMEOUT_MS = 2_000;
    private static final int MAX_BACKLOG = 20_000;

    private final TopicCatalogue topics;
    private final FilterMetrics metrics;
    private final Admin admin;
    private final KafkaProducer<byte[], byte[]> producer;
    private final BlockingQueue<QueuedReply> queue = new LinkedBlockingQueue<>();
    private final Map<EdgeId, TopicCheck> topicChecks = new HashMap<>();
    private final Set<EdgeId> failing = ConcurrentHashMap.newKeySet();
    private final Thread thread = new Thread(this::run, "hereabouts-resolver-replies");

    private ReplyWriter(KafkaConnection kafka, TopicCatalogue topics, FilterMetrics metrics) {
        this.topics = topics;
        this.metrics = metrics;
        this.admin = Admin.create(kafka.base("hereabouts-resolver-edges"));
        Map<String, Object> settings = kafka.producer("hereabouts-resolver-replies");
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, 2_000);
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 5_000);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 10_000);
        // The replies to a batch of direct interests share one request. The edge waits longer for the routers anyway.
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 2);
        this.producer = new KafkaProducer<>(settings);
        thread.setDaemon(true);
    }

    static ReplyWriter start(KafkaConnection kafka, TopicCatalogue topics, FilterMetrics metrics) {
        ReplyWriter writer = new ReplyWriter(kafka, topics, metrics);
        writer.thread.start();
        return writer;
    }

    /**
     * Queues a reply to an edge.
     *
     * @param finished called once, when Kafka has acknowledged the reply or the reply is dropped
     */
    void send(EdgeId edge, Resolved resolved, Runnable finished) {
        byte[] key =
                ByteBuffer.allocate(Long.BYTES).putLong(resolved.getRequestId()).array();
        queue.add(new QueuedReply(edge, key, resolved, finished, finished));
    }

    /**
     * Queues a status update for an edge. The update is sent after all replies that were queued before.
     *
     * @param failed called if the update may not have reached Kafka, unless the edge's Kafka topic does not exist
     */
    void sendStatus(EdgeId edge, NeighborhoodStatus status, Runnable failed) {
        byte[] key = status.getNeighborhood().getBytes(StandardCharsets.UTF_8);
        queue.add(new QueuedReply(edge, key, status, () -> {}, failed));
    }

    /** Returns whether so many records are queued that the caller should postpone what it can. */
    boolean hasBacklog() {
        return queue.size() > MAX_BACKLOG;
    }

    private void run() {
        try {
            while (true) {
                QueuedReply reply = queue.take();
                try {
                    deliver(reply);
                } catch (RuntimeException | Error e) {
                    // Keep the thread alive after a bug, or later replies would never be sent.
                    LOG.error("Failed to send a reply to edge {}", reply.edge, e);
                    drop(reply, "reply_failed", reply.failed);
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("Reply writer has stopped");
        }
    }

    private void deliver(QueuedReply reply) throws InterruptedException {
        Exception problem = topicProblem(reply.edge);
        if (problem instanceof UnknownTopicOrPartitionException) {
            drop(reply, "edge_gone", reply.finished);
            return;
        }
        if (problem != null) {
            ended(reply, problem);
            return;
        }
        try {
            var _ = producer.send(
                    new ProducerRecord<>(topics.deliveries(reply.edge), 0, reply.key, Framing.encode(reply.record)),
                    (ack, failure) -> ended(reply, failure));
        } catch (KafkaException e) {
            topicChecks.remove(reply.edge);
            ended(reply, e);
        }
    }

    private void ended(QueuedReply reply, @Nullable Exception failure) {
        if (failure == null) {
            if (failing.remove(reply.edge)) {
                LOG.info("Replies reach edge {} again", reply.edge);
            }
            reply.finished.run();
        } else {
            if (failing.add(reply.edge)) {
                LOG.warn("Failed to send a reply to edge {}: {}", reply.edge, failure.toString());
            }
            drop(reply, "reply_failed", reply.failed);
        }
    }

    private void drop(QueuedReply reply, String reason, Runnable then) {
        metrics.dropped(reason);
        try {
            then.run();
        } catch (RuntimeException | Error e) {
            LOG.error("Failed to finish the request of edge {}", reply.edge, e);
        }
    }

    /** Returns why the edge's Kafka topic could not be described; null if it exists. */
    private @Nullable Exception topicProblem(EdgeId edge) throws InterruptedException {
        TopicCheck last = topicChecks.get(edge);
        if (last == null
                || System.nanoTime() - last.at > (last.problem == null ? EXISTS_TTL_NANOS : MISSING_TTL_NANOS)) {
            last = new TopicCheck(describe(topics.deliveries(edge)), System.nanoTime());
            topicChecks.put(edge, last);
        }
        return last.problem;
    }

    private @Nullable Exception describe(String topic) throws InterruptedException {
        try {
            admin.describeTopics(List.of(topic), new DescribeTopicsOptions().timeoutMs(DESCRIBE_TIMEOUT_MS))
                    .allTopicNames()
                    .get(DESCRIBE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
            return null;
        } catch (ExecutionException e) {
            return e.getCause() instanceof Exception cause ? cause : e;
        } catch (TimeoutException e) {
            return new TimeoutException("Timed out describing Kafka topic " + topic);
        }
    }

    @Override
    public void close() {
        thread.interrupt();
        producer.close(Duration.ofSeconds(2));
        admin.close(Duration.ofSeconds(2));
    }

    @SuppressWarnings("ArrayRecordComponent") // handed over once, never compared
    private record QueuedReply(EdgeId edge, byte[] key, SpecificRecord record, Runnable finished, Runnable failed) {}

    private record TopicCheck(@Nullable Exception problem, long at) {}
}
