package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.schemas.kafka.Generations;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link DeliveryLog} of an ordinary edge, which reads from Kafka. One thread serves the reads one after another,
 * and a second thread finds the cuts. Thread-safe.
 */
public final class KafkaDeliveryLog implements DeliveryLog {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaDeliveryLog.class);
    private static final Duration IDLE = Duration.ofMillis(100);
    private static final Duration FETCH = Duration.ofMillis(50);

    /**
     * How long a read is retried before the other waiting reads get their turn, so that one unavailable log does not
     * block the reads of other logs.
     */
    private static final Duration REQUEUE_AFTER = Duration.ofSeconds(3);

    /**
     * The fetch size, which is small because a read may need only one record. Kafka still returns a larger record batch
     * whole.
     */
    private static final int FETCH_BYTES = 256 << 10;

    private record Read(TopicPartition log, long offset, CompletableFuture<Batch> result) {}

    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final Admin admin;
    private final AtomicBoolean hasWarnedOfDeletion = new AtomicBoolean();
    private final TopicReader reader;
    private final Cuts cuts;
    private final BlockingQueue<Read> reads = new LinkedBlockingQueue<>();

    /** The read that is being attempted. Only the reader's thread uses this field and the next two. */
    private @Nullable Read current;

    private long currentSince;

    private final Map<TopicPartition, Long> ends = new HashMap<>();

    public KafkaDeliveryLog(
            EdgeLifecycle lifecycle, EdgeConfig config, EdgeLoop loop, Admin admin, Supplier<Generations> generations) {
        Map<String, Object> settings = config.kafka().consumer(config.clientId("backlog"));
        settings.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, FETCH_BYTES);
        // Kafka must answer each fetch at once, even without records. The consumer prefetches after each read, and the
        // next read would have to wait until that fetch is answered.
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 0);
        settings.put(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, 1);
        this.config = config;
        this.loop = loop;
        this.admin = admin;
        this.reader = lifecycle.own(TopicReader.open(settings));
        this.cuts = lifecycle.own(new Cuts(config, loop, admin, generations));
        lifecycle.follow(new TopicFollower(reader, this::poll));
    }

    @Override
    public TopicPartition of(EdgeId edge) {
        return new TopicPartition(config.topics().deliveries(edge), 0);
    }

    @Override
    public CompletableFuture<Batch> read(TopicPartition log, long offset) {
        Read read = new Read(log, offset, new CompletableFuture<>());
        reads.add(read);
        return read.result();
    }

    @Override
    public CompletableFuture<Long> cut(EdgeId edge) {
        return cuts.cut(of(edge));
    }

    @Override
    public void deleteBefore(EdgeId edge, long offset) {
        var unused = admin.deleteRecords(Map.of(of(edge), RecordsToDelete.beforeOffset(offset)))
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

    private void poll() throws InterruptedException {
        if (current != null && loop.now() - currentSince > REQUEUE_AFTER.toMillis()) {
            reads.add(current);
            current = null;
        }
        if (current == null) {
            current = reads.poll(IDLE.toMillis(), TimeUnit.MILLISECONDS);
            currentSince = loop.now();
        }
        Read read = current;
        Batch batch;
        try {
            batch = read == null ? null : attempt(read.log(), read.offset());
        } catch (LogTruncationException e) {
            // The truncation concerns the position of an earlier read. The next attempt seeks again.
            reader.consumer().assign(List.of());
            ends.clear();
            return;
        }
        if (read != null && batch != null) {
            current = null;
            loop.execute(() -> read.result().complete(batch));
        }
    }

    /** Polls Kafka once for the records at the offset. Returns null if Kafka has not answered yet. */
    private @Nullable Batch attempt(TopicPartition log, long offset) {
        KafkaConsumer<byte[], byte[]> consumer = reader.consumer();
        if (consumer.partitionsFor(log.topic()).isEmpty()) {
            return new Batch(0, 0, List.of());
        }
        if (!consumer.assignment().contains(log)) {
            consumer.assign(List.of(log));
            consumer.seek(log, offset);
        } else if (consumer.position(log) != offset) {
            consumer.seek(log, offset);
        }
        if (offset >= ends.getOrDefault(log, 0L)) {
            ends.putAll(reader.endOffsets());
        }
        if (offset == ends.getOrDefault(log, 0L)) {
            return new Batch(offset, offset, List.of());
        }
        try {
            List<ConsumerRecord<byte[], byte[]>> records = reader.poll(FETCH);
            long next = consumer.position(log);
            if (next == offset) {
                ends.remove(log);
                return null;
            }
            return new Batch(offset, next, records);
        } catch (LogTruncationException e) {
            throw e;
        } catch (OffsetOutOfRangeException e) {
            ends.remove(log);
            reader.seekToBeginning(List.of(log));
            return new Batch(consumer.position(log), consumer.position(log), List.of());
        }
    }
}
