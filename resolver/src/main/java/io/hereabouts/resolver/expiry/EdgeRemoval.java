package io.hereabouts.resolver.expiry;

import io.hereabouts.cluster.lease.EdgeRegistry.Lease;
import io.hereabouts.cluster.lease.EdgeRegistry.Removal;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.cluster.lease.RemovalPhase;
import io.hereabouts.cluster.session.OrphanedSessionCleanup;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.StoredInterest;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.apache.avro.specific.SpecificRecord;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicDeletionDisabledException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The procedure that removes an expired edge from Kafka, in three phases. First it deletes the edge's lease, ends the
 * sessions that no other edge has adopted, and deletes the edge's interests. Then it waits until all resolvers and
 * routers have processed these deletions, and no session needs the edge's deliveries. Finally it deletes the Kafka
 * topic of the edge's deliveries.
 *
 * <p>Each phase is recorded in the Kafka topic {@code edges}. Another resolver can therefore resume the removal, and a
 * process that starts with the edge's id waits during the first and the last phase. The order of the records in
 * {@code edges} decides a race: a lease that was renewed before the record of a phase aborts the removal, and a process
 * that starts later sees that record.
 *
 * <p>Not thread-safe.
 */
final class EdgeRemoval implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EdgeRemoval.class);

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

    /** The number of sessions that are in memory at once while they are ended. */
    private static final int SESSIONS_PER_BATCH = 50_000;

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final String resolverGroup;
    private final Duration expiry;
    private final EdgesLog log;
    private final MeterRegistry meters;
    private final Admin admin;
    private final KafkaProducer<byte[], byte[]> producer;

    /** For each edge, the offsets that a consumer group must reach before the edge's Kafka topic is deleted. */
    private final Map<EdgeId, Barrier> barriers = new HashMap<>();

    /** For each edge, the {@link System#nanoTime} at which a session was last found to need the edge's Kafka topic. */
    private final Map<EdgeId, Long> neededAt = new HashMap<>();

    /**
     * The end offsets that a consumer group must reach before a removal continues. A removal first waits until the
     * resolvers have read {@code interests}, because only then are all deletions in {@code filters}. It then waits
     * until the routers have read {@code filters}.
     *
     * @param forRouters true for offsets in {@code filters}, false for offsets in {@code interests}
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

    /**
     * Increments the counter of expired edges for an outcome: {@code removed}, {@code answered} or {@code returned}.
     */
    static void count(MeterRegistry meters, String outcome) {
        meters.counter("hereabouts.resolver.edges", "outcome", outcome).increment();
    }

    /** Begins to remove an edge that has not answered the ping. */
    void begin(EdgeId edge) throws InterruptedException {
        Lease lease = log.registry().lease(edge);
        enter(edge, RemovalPhase.WITHDRAWING, lease == null ? "unknown" : lease.host());
        withdraw(edge);
    }

    /**
     * Continues the removal of an edge from the phase that is recorded in {@code edges}. Returns if the removal still
     * has to wait for resolvers, routers or sessions, so the caller must call this method again later.
     */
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
        int found = endSessions(edge) ? deleteInterests(edge) : 0;
        LOG.warn("Edge {} on host {} has expired; deleted its {} interests", edge, removal.host(), found);
        enter(edge, RemovalPhase.WAITING, removal.host());
        barriers.remove(edge);
    }

    /**
     * Deletes the edge's interests from Kafka. Call {@link #endSessions} first, so that the wills of the edge's clients
     * are published while the interests and subscriptions still exist.
     *
     * @return the number of deleted interests
     */
    private int deleteInterests(EdgeId edge) throws InterruptedException {
        List<StoredInterest> found = StoredInterest.find(kafka, topics, edge);
        for (StoredInterest record : found) {
            var _ = producer.send(new ProducerRecord<>(
                    topics.interests(), record.partition(), record.key().array(), null));
        }
        producer.flush();
        if (!found.isEmpty() && !StoredInterest.find(kafka, topics, edge).isEmpty()) {
            throw new KafkaException("Failed to delete the interests of edge " + edge);
        }
        return found.size();
    }

    /**
     * Returns the ids of the clients that have a stored part with this name whose value passes the test. Only the keys
     * of these parts are kept, because a resolver's heap is too small for the sessions of a large cluster.
     */
    private <T extends SpecificRecord> List<String> clientsWith(String part, Class<T> type, Predicate<T> test) {
        Set<SessionKey> found = new HashSet<>();
        TopicReader.readAll(kafka, topics.sessions(), record -> {
            try {
                SessionKey key = SessionKey.parse(record.key());
                if (!key.part().equals(part)) {
                    return;
                }
                if (record.value() != null && mayPass(record.value(), type, test)) {
                    found.add(key);
                } else {
                    found.remove(key);
                }
            } catch (UndecodableException e) {
                LOG.warn("Skipping the record of {} at offset {}: {}", record.topic(), record.offset(), e.getMessage());
            }
        });
        return found.stream().map(SessionKey::client).toList();
    }

    /** Tests a stored part. A part that only another release can read may pass. */
    private static <T extends SpecificRecord> boolean mayPass(byte[] value, Class<T> type, Predicate<T> test)
            throws UndecodableException {
        try {
            return test.test(Framing.decode(value, type));
        } catch (UnknownSchemaException e) {
            return true;
        }
    }

    /**
     * Returns true if sessions that other edges have adopted still need records from the edge's Kafka topic. The check
     * reads all sessions and can stay true for days, so a true result is cached for a tenth of {@code edge.expiry}.
     */
    private boolean isTopicNeeded(EdgeId edge) {
        Long checkedAt = neededAt.get(edge);
        if (checkedAt != null && System.nanoTime() - checkedAt < expiry.toNanos() / 10) {
            return true;
        }
        String topic = topics.deliveries(edge);
        Predicate<SessionCursor> needsTopic = cursor ->
                cursor.getQueue() != null && cursor.getQueue().getNeeds().containsKey(topic);
        boolean needed =
                !clientsWith(SessionKey.CURSOR, SessionCursor.class, needsTopic).isEmpty();
        if (needed) {
            neededAt.put(edge, System.nanoTime());
        }
        return needed;
    }

    /**
     * Ends the edge's sessions, and publishes their wills. Returns false if a session is kept because only another
     * release can read it. That session still needs the edge's interests, deliveries and checkpoint.
     */
    private boolean endSessions(EdgeId edge) throws InterruptedException {
        boolean isKept = false;
        try {
            Generations now = GenerationsTopic.read(kafka, topics, READ_TIMEOUT);
            var cleanup = new OrphanedSessionCleanup(topics.at(now.published()), producer, InstantSource.system());
            Predicate<SessionClaim> isOfEdge = claim -> claim.getEdge().equals(edge.value());
            List<String> clients = clientsWith(SessionKey.CLAIM, SessionClaim.class, isOfEdge);
            for (int from = 0; from < clients.size(); from += SESSIONS_PER_BATCH) {
                LOG.info("Ending the sessions of edge {}: {} remain", edge, clients.size() - from);
                var batch = new HashSet<>(clients.subList(from, Math.min(clients.size(), from + SESSIONS_PER_BATCH)));
                StoredSessions sessions = StoredSessions.read(kafka, topics, batch::contains);
                meters.counter("hereabouts.resolver.wills").increment(cleanup.cleanUp(edge, sessions));
                List<String> kept = batch.stream()
                        .filter(client -> sessions.unreadable(client).isPresent())
                        .toList();
                if (!kept.isEmpty()) {
                    isKept = true;
                    LOG.warn(
                            "Edge {} is not removed while a session that may need it has an unknown schema, such as"
                                    + " that of {}; 'hereabouts clients disconnect ID --end-session' gives it up",
                            edge,
                            kept.getFirst());
                }
            }
            if (isKept) {
                neededAt.put(edge, System.nanoTime());
            }
            return !isKept;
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
        if (!endSessions(edge) || deleteInterests(edge) > 0) {
            // A session is kept, or a zombie edge has written new interests. The removal starts waiting again, until
            // that session is gone, or the deletion of these interests has reached the routers.
            barriers.remove(edge);
            enter(edge, RemovalPhase.WAITING, removal.host());
            return;
        }
        String topic = topics.deliveries(edge);
        long lost = undelivered(edge, topic);
        boolean isDeleted = deleteTopic(topic);
        var _ = producer.send(new ProducerRecord<>(
                topics.sessions(), 0, SessionKey.checkpoint(edge.value()).bytes(), null));
        producer.flush();
        log.write(Keys.lease(edge), null);
        end(edge);
        count(meters, "removed");
        meters.counter("hereabouts.resolver.deliveries.lost").increment((double) lost);
        LOG.warn(
                "Removed edge {} on host {} and {}Kafka topic {} with {} unconsumed records",
                edge,
                removal.host(),
                isDeleted ? "" : "abandoned ",
                topic,
                lost);
    }

    /**
     * Deletes the Kafka topic of an edge's deliveries. The topic is kept if this Kafka user may not delete it, or may
     * not create it again, because the edge could then never return. Retention deletes the records of such a topic.
     *
     * @return false if the Kafka topic is kept
     */
    private boolean deleteTopic(String topic) throws InterruptedException {
        try {
            if (TopicAdmin.mayCreate(admin, topic)) {
                admin.deleteTopics(List.of(topic)).all().get();
                return true;
            }
        } catch (ExecutionException e) {
            if (e.getCause() instanceof UnknownTopicOrPartitionException) {
                return true;
            }
            if (!(e.getCause() instanceof AuthorizationException
                    || e.getCause() instanceof TopicDeletionDisabledException
                    || e.getCause() instanceof PolicyViolationException)) {
                throw new KafkaException("Failed to delete Kafka topic " + topic + ": " + e.getCause(), e);
            }
        }
        LOG.warn(
                "Kafka topic {} is kept, because this Kafka user may not both delete and create it; have it deleted if"
                        + " the edge will not return",
                topic);
        return false;
    }

    /**
     * Returns the number of records in the edge's Kafka topic after its checkpoint, or 0 if that is unknown. Not all of
     * these records are lost, because other edges may have delivered some of them to adopted sessions.
     */
    private long undelivered(EdgeId edge, String topic) throws InterruptedException {
        try {
            StoredSessions.Checkpoint last = StoredSessions.read(kafka, topics, client -> false)
                    .checkpoints()
                    .get(edge.value());
            long end = endOffsets(topic).getOrDefault(new TopicPartition(topic, 0), 0L);
            return last == null ? 0 : Math.max(0, end - last.value().getRead());
        } catch (KafkaException e) {
            LOG.warn("Failed to count the unconsumed records of edge {}: {}", edge, e.toString());
            return 0;
        }
    }

    /**
     * Returns true if the edge is running again, so that its removal must be aborted. That is the case if a process
     * acquired the edge's lease before the current phase was recorded, or during a phase in which an edge may start.
     */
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
     * Returns true if the resolvers have written the deletion of the edge's interests to {@code filters}, and all
     * routers have read those records.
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
     * Returns true if the consumer group has committed at least the given offsets. A partition without a committed
     * offset counts as read, because the group has never read it and will start with its then current content.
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
            // Close the admin client in any case: closing the producer throws if the thread was interrupted.
            admin.close(Duration.ofSeconds(2));
        }
    }
}
