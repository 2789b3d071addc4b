package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.HeapPlan;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeProducer;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.schemas.kafka.Generations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link DeliveryLog} of an ordinary edge, which reads from Kafka. Reads and lookups have separate consumers, so
 * that a client with a long backlog and reconnecting clients with short queues do not wait for each other. Thread-safe.
 */
public final class KafkaDeliveryLog implements DeliveryLog {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaDeliveryLog.class);
    private static final int READ_BYTES = 256 << 10;

    /** The fetch size of a lookup. Kafka still returns a larger record batch whole. */
    private static final int LOOKUP_BYTES = 48 << 10;

    /** The number of parallel lookups. A consumer can fetch only one offset of a partition at a time. */
    private static final int LOOKUP_READERS = 4;

    private static final Duration CACHE_LIFETIME = Duration.ofMinutes(2);
    private static final Duration START_OFFSET_LIFETIME = Duration.ofSeconds(10);

    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final Admin admin;
    private final EdgeProducer producer;
    private final AtomicBoolean hasWarnedOfDeletion = new AtomicBoolean();
    private final LogReader reader;
    private final List<LogReader> lookups = new ArrayList<>();
    private final RecordCache cache = new RecordCache(HeapPlan.CACHED_RECORDS.bytes());
    private final Cuts cuts;

    /** The log start offsets of this edge's deliveries, and of the logs that {@link #hasDeleted} was asked about. */
    private final Map<TopicPartition, Long> startOffsets = new ConcurrentHashMap<>();

    public KafkaDeliveryLog(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeLoop loop,
            Admin admin,
            EdgeProducer producer,
            Supplier<Generations> generations)
            throws InterruptedException {
        producer.fetchMetadata(config.topics().deliveries(config.edge()));
        Map<String, Object> settings = config.kafka().consumer(config.clientId("backlog"));
        settings.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, READ_BYTES);
        this.config = config;
        this.loop = loop;
        this.admin = admin;
        this.reader = new LogReader(lifecycle, loop, settings, (log, batch) -> {});
        this.producer = producer;
        this.cuts = lifecycle.own(new Cuts(config, loop, admin, generations));
        for (int i = 0; i < LOOKUP_READERS; i++) {
            Map<String, Object> lookup = config.kafka().consumer(config.clientId("queued-" + i));
            lookup.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, LOOKUP_BYTES);
            // While fetched records are left over, the consumer does not prefetch, which would double the cost.
            lookup.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, LOOKUP_RECORDS);
            lookups.add(new LogReader(lifecycle, loop, lookup, cache::add));
        }
        loop.every(CACHE_LIFETIME, cache::clear);
        loop.every(START_OFFSET_LIFETIME, this::fetchStartOffsets);
    }

    private void fetchStartOffsets() {
        startOffsets.putIfAbsent(of(config.edge()), 0L);
        var options = new ListOffsetsOptions().timeoutMs((int) START_OFFSET_LIFETIME.toMillis());
        for (TopicPartition log : startOffsets.keySet()) {
            // A failure removes the entry, because the Kafka topic of another edge may be gone.
            var _ = admin.listOffsets(Map.of(log, OffsetSpec.earliest()), options)
                    .partitionResult(log)
                    .whenComplete((start, failure) ->
                            startOffsets.compute(log, (same, before) -> failure == null ? start.offset() : null));
        }
    }

    @Override
    public boolean hasDeleted(RecordRef ref) {
        return ref.offset() < startOffsets.computeIfAbsent(ref.log(), first -> 0L);
    }

    /**
     * Returns the end offset of a partition, with its leader epoch.
     *
     * @throws KafkaException if Kafka does not answer
     */
    public static ListOffsetsResultInfo fetchEnd(Admin admin, TopicPartition partition, ListOffsetsOptions options)
            throws InterruptedException {
        try {
            return admin.listOffsets(Map.of(partition, OffsetSpec.latest()), options)
                    .partitionResult(partition)
                    .get();
        } catch (ExecutionException e) {
            throw new KafkaException("Failed to fetch the end offset of " + partition + ": " + e.getCause(), e);
        }
    }

    @Override
    public TopicPartition of(EdgeId edge) {
        return new TopicPartition(config.topics().deliveries(edge), 0);
    }

    @Override
    public CompletableFuture<Batch> read(TopicPartition log, long offset) {
        return reader.read(log, offset);
    }

    @Override
    public CompletableFuture<Batch> lookUp(RecordRef ref) {
        Optional<Batch> cached = cache.find(ref);
        if (cached.isPresent()) {
            return loop.submit(cached::get);
        }
        LogReader chosen = lookups.get(Math.floorMod(ref.offset() / LOOKUP_RECORDS, LOOKUP_READERS));
        return chosen.read(ref.log(), ref.offset());
    }

    @Override
    public CompletableFuture<Long> validate(LogPosition position) {
        return reader.validate(of(position.edge()), position, admin);
    }

    @Override
    public CompletableFuture<Long> cut(EdgeId edge) {
        return cuts.cut(of(edge));
    }

    @Override
    public Optional<Appender> appender() {
        return Optional.of(record -> {
            CompletableFuture<Long> result = new CompletableFuture<>();
            producer.send(
                    record,
                    (offset, failure) -> loop.execute(() -> {
                        if (failure == null) {
                            result.complete(offset);
                        } else {
                            result.completeExceptionally(failure);
                        }
                    }));
            return result;
        });
    }

    @Override
    public void deleteBefore(EdgeId edge, long offset) {
        var _ = admin.deleteRecords(Map.of(of(edge), RecordsToDelete.beforeOffset(offset)))
                .all()
                .whenComplete((done, failure) -> {
                    boolean isRefused = failure != null
                            && (Causes.isCausedBy(failure, AuthorizationException.class)
                                    || Causes.isCausedBy(failure, PolicyViolationException.class)
                                    || Causes.isCausedBy(failure, UnsupportedVersionException.class));
                    if (isRefused && !hasWarnedOfDeletion.getAndSet(true)) {
                        LOG.warn(
                                "Kafka refuses to delete the delivered records of {}, so they use disk space until"
                                        + " their retention ends; allow Delete on that topic: {}",
                                of(edge).topic(),
                                Causes.rootOf(failure).getMessage());
                    } else if (failure != null) {
                        LOG.debug(
                                "Failed to delete the records of {} before offset {}: {}",
                                of(edge),
                                offset,
                                failure.toString());
                    }
                });
    }
}
