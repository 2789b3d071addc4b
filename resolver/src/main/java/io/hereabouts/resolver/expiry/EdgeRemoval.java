package io.hereabouts.resolver.expiry;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.EdgeRegistry.Lease;
import io.hereabouts.runtime.kafka.EdgeRegistry.Removal;
import io.hereabouts.runtime.kafka.EdgesLog;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.RemovalPhase;
import io.hereabouts.runtime.kafka.StoredInterest;
import io.hereabouts.runtime.session.OrphanedSessionCleanup;
import io.hereabouts.runtime.session.StoredSessions;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes an expired edge, step by step. First it removes the edge's lease, ends the sessions that no other edge has
 * adopted, and removes its interests. When all resolvers and routers have caught up with that, and no session waits for
 * records of the edge's Kafka topic, it deletes that topic.
 *
 * <p>Each step is recorded in {@code edges}, so that the next owner resumes from there, and a process that starts with
 * the edge's id waits where it must. Whether the edge has come back in time is decided by the records before the
 * removal's own: a process that comes later sees that one. For one thread.
 */
final class EdgeRemoval implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EdgeRemoval.class);

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final String resolverGroup;
    private final Duration expiry;
    private final EdgesLog log;
    private final MeterRegistry meters;
    private final Admin admin;
    private final KafkaProducer<byte[], byte[]> producer;

    /** By edge, the offsets that a consumer group has to reach before the edge's topic is deleted. */
    private final Map<EdgeId, Barrier> barriers = new HashMap<>();

    /** By edge, when a session was last found to need its topic; of {@link System#nanoTime}. */
    private final Map<EdgeId, Long> neededAt = new HashMap<>();

    /**
     * Waits for resolvers first: only then is the last record about the edge in {@code filters}, up to which routers
     * have to read.
     */
    private record Barrier(boolean forRouters, Map<TopicPartition, Long> endOffsets) {}

    EdgeRemoval(
            KafkaConnection kafka,
            TopicCatalogue topics,
            String resolverGroup,
            Duration expiry,
            EdgesLog log,
            MeterRegistry meters) {
        this.kafka = kafka;
        this.topics = topics;
        this.resolverGroup = resolverGroup;
        this.expiry = expiry;
        this.log = log;
        this.meters = meters;
        this.admin = Admin.create(kafka.base("hereabouts-resolver-removal"));
        this.producer = new KafkaProducer<>(kafka.producer("hereabouts-resolver-removal"));
    }

    /** Counts what became of an edge whose lease had expired. */
    static void count(MeterRegistry meters, String outcome) {
        meters.counter("hereabouts.resolver.edges", "outcome", outcome).increment();
    }

    /** Begins to remove an edge that has not answered the ping. */
    void begin(EdgeId edge) throws InterruptedException {
        Lease lease = log.registry().lease(edge);
        enter(edge, RemovalPhase.WITHDRAWING, lease == null ? "unknown" : lease.host());
        withdraw(edge);
    }

    /** Resumes in the phase that the registry has, as far as it can without waiting. */
    void resume(EdgeId edge) throws InterruptedException {
        Removal removal = Objects.requireNonNull(log.registry().removal(edge));
        switch (removal.phase()) {
            case WITHDRAWING -> withdraw(edge);
            case WAITING -> {
                if (hasReturned(edge, removal)) {
                    abort(edge);
                } else if (consumersHaveCaughtUp(edge) && !isTopicNeeded(edge)) {
                    enter(edge, RemovalPhase.DELETING, removal.host());
                    delete(edge);
                }
            }
            case DELETING -> delete(edge);
        }
    }

    private void withdraw(EdgeId edge) throws InterruptedException {
        Removal removal = Objects.requireNonNull(log.registry().removal(edge));
        Lease lease = log.registry().lease(edge);
        if (lease != null
                && lease.offset() < removal.offset()
                && removal.appendedAt() - lease.appendedAt() < expiry.toMillis()) {
            abort(edge);
            return;
        }
        log.write(Keys.lease(edge), null);
        int found = deleteState(edge);
        LOG.warn("Edge {} on host {} has expired; deleted its {} interests", edge, removal.host(), found);
        enter(edge, RemovalPhase.WAITING, removal.host());
        barriers.remove(edge);
    }

    /**
     * Deletes the edge's state from Kafka. Its clients' wills go first: until they are published, its interests and
     * subscriptions stay.
     */
    private int deleteState(EdgeId edge) throws InterruptedException {
        cleanUpSessions(edge);
        List<StoredInterest> found = StoredInterest.find(kafka, topics, edge);
        for (StoredInterest record : found) {
            var unused = producer.send(new ProducerRecord<>(
                    topics.interests(), record.partition(), record.key().array(), null));
        }
        producer.flush();
        if (!found.isEmpty() && !StoredInterest.find(kafka, topics, edge).isEmpty()) {
            throw new KafkaException("Failed to delete the interests of edge " + edge);
        }
        return found.size();
    }

    private StoredSessions sessions() {
        return StoredSessions.read(kafka, topics, client -> true);
    }

    /**
     * Whether sessions that other edges have adopted still wait for records of the edge's Kafka topic. That can last
     * for days and takes a read of all sessions, so a yes holds for a tenth of {@code edge.expiry}.
     */
    private boolean isTopicNeeded(EdgeId edge) {
        Long checkedAt = neededAt.get(edge);
        if (checkedAt != null && System.nanoTime() - checkedAt < expiry.toNanos() / 10) {
            return true;
        }
        boolean needed = sessions().lowestNeeded(topics.deliveries(edge)).isPresent();
        if (needed) {
            neededAt.put(edge, System.nanoTime());
        }
        return needed;
    }

    private void cleanUpSessions(EdgeId edge) throws InterruptedException {
        try {
            Generations now = GenerationsTopic.read(kafka, topics, READ_TIMEOUT);
            int wills = new OrphanedSessionCleanup(topics.at(now.published()), producer, InstantSource.system())
                    .cleanUp(edge, sessions());
            meters.counter("hereabouts.resolver.wills").increment(wills);
        } catch (TimeoutException e) {
            throw new KafkaException(e.getMessage(), e);
        }
    }

    private void delete(EdgeId edge) throws InterruptedException {
        Removal removal = Objects.requireNonNull(log.registry().removal(edge));
        if (hasReturned(edge, removal)) {
            abort(edge);
            return;
        }
        if (deleteState(edge) > 0) {
            // written by a process that had not noticed yet that it has lost its lease
            barriers.remove(edge);
            enter(edge, RemovalPhase.WAITING, removal.host());
            return;
        }
        String topic = topics.deliveries(edge);
        long lost = undelivered(edge, topic);
        try {
            admin.deleteTopics(List.of(topic)).all().get();
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
                throw new KafkaException("Failed to delete Kafka topic " + topic + ": " + e.getCause(), e);
            }
        }
        var unused = producer.send(new ProducerRecord<>(
                topics.sessions(), 0, SessionKey.checkpoint(edge.value()).bytes(), null));
        producer.flush();
        log.write(Keys.lease(edge), null);
        end(edge);
        count(meters, "removed");
        meters.counter("hereabouts.resolver.deliveries.lost").increment((double) lost);
        LOG.warn(
                "Removed edge {} on host {} and Kafka topic {} with {} unconsumed records",
                edge,
                removal.host(),
                topic,
                lost);
    }

    /** The records after the edge's checkpoint. Other edges may have delivered some to sessions that they took over. */
    private long undelivered(EdgeId edge, String topic) throws InterruptedException {
        try {
            StoredSessions.Checkpoint last = sessions().checkpoints().get(edge.value());
            long end = endOffsets(topic).getOrDefault(new TopicPartition(topic, 0), 0L);
            return last == null ? 0 : Math.max(0, end - last.value().getRead());
        } catch (KafkaException e) {
            LOG.warn("Failed to count the unconsumed records of edge {}: {}", edge, e.toString());
            return 0;
        }
    }

    /** True if a process took the lease before it could see this phase, or in a phase in which it may. */
    private boolean hasReturned(EdgeId edge, Removal removal) {
        Lease lease = log.registry().lease(edge);
        return lease != null
                && (lease.offset() < removal.offset() || !removal.phase().isExclusive());
    }

    private void abort(EdgeId edge) throws InterruptedException {
        LOG.info("Edge {} has returned; its removal is aborted", edge);
        end(edge);
        count(meters, "returned");
    }

    private void end(EdgeId edge) throws InterruptedException {
        neededAt.remove(edge);
        barriers.remove(edge);
        log.readTo(log.write(Keys.edgeRemoval(edge), null), event -> {});
    }

    private void enter(EdgeId edge, RemovalPhase phase, String host) throws InterruptedException {
        byte[] value = Framing.encode(new io.hereabouts.schemas.avro.EdgeRemoval(phase.name(), host));
        log.readTo(log.write(Keys.edgeRemoval(edge), value), event -> {});
    }

    /**
     * True if all resolvers have written the end of the edge's interests to {@code filters}, and all routers have read
     * that.
     */
    private boolean consumersHaveCaughtUp(EdgeId edge) throws InterruptedException {
        Barrier barrier = barriers.get(edge);
        if (barrier == null) {
            barrier = new Barrier(false, endOffsets(topics.interests()));
            barriers.put(edge, barrier);
        }
        if (!barrier.forRouters) {
            if (!hasRead(resolverGroup, barrier.endOffsets)) {
                return false;
            }
            barrier = new Barrier(true, endOffsets(topics.filters()));
            barriers.put(edge, barrier);
        }
        return hasRead(topics.routerGroup(), barrier.endOffsets);
    }

    private Map<TopicPartition, Long> endOffsets(String topic) throws InterruptedException {
        try {
            Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
            Objects.requireNonNull(admin.describeTopics(List.of(topic))
                            .allTopicNames()
                            .get()
                            .get(topic))
                    .partitions()
                    .forEach(p -> latest.put(new TopicPartition(topic, p.partition()), OffsetSpec.latest()));
            Map<TopicPartition, Long> endOffsets = new HashMap<>();
            admin.listOffsets(latest).all().get().forEach((partition, end) -> endOffsets.put(partition, end.offset()));
            return endOffsets;
        } catch (ExecutionException e) {
            throw new KafkaException("Failed to list the end offsets of " + topic + ": " + e.getCause(), e);
        }
    }

    /**
     * True if the group has read up to these end offsets. A partition without a commit counts as read: the group never
     * read it, and will begin with what is there then.
     */
    private boolean hasRead(String group, Map<TopicPartition, Long> endOffsets) throws InterruptedException {
        try {
            Map<TopicPartition, OffsetAndMetadata> committed = admin.listConsumerGroupOffsets(group)
                    .partitionsToOffsetAndMetadata()
                    .get();
            return endOffsets.entrySet().stream().allMatch(end -> {
                OffsetAndMetadata offset = committed.get(end.getKey());
                return offset == null || offset.offset() >= end.getValue();
            });
        } catch (ExecutionException e) {
            throw new KafkaException("Failed to list the offsets of group " + group + ": " + e.getCause(), e);
        }
    }

    @Override
    public void close() {
        try {
            producer.close(Duration.ofSeconds(2));
        } finally {
            // the producer throws if the thread was interrupted
            admin.close(Duration.ofSeconds(2));
        }
    }
}
