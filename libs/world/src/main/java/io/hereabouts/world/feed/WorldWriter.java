package io.hereabouts.world.feed;

import static java.util.Objects.requireNonNull;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.kafka.TransactionInspector;
import io.hereabouts.schemas.kafka.ChangeSetHeader;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.PropertiesHeader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.EncodedChanges;
import io.hereabouts.world.EncodedEntity;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The writer that changes in-memory world models, by writing change sets to the Kafka topic {@code entities}. Each
 * change set is one Kafka transaction and has its own version. Every {@link EntitiesFeed} therefore applies the same
 * change sets atomically and in the same order.
 *
 * <p>Only one writer can be active at a time. Opening a second writer fences the first writer and aborts its open
 * transaction. Not thread-safe.
 */
public final class WorldWriter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(WorldWriter.class);
    private static final Duration VISIBILITY_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(1);

    /** The number of offsets at the end of a partition in which its last record is searched among the markers. */
    private static final int LAST_OFFSETS = 8;

    /**
     * The maximum number of records that wait for Kafka. The producer limits only their bytes, but each record also
     * holds several times its size in objects.
     */
    private static final int MAX_UNACKNOWLEDGED = 5_000;

    private final TopicCatalogue topics;
    private final long transactionTimeoutMillis;
    private final Semaphore unacknowledged = new Semaphore(MAX_UNACKNOWLEDGED);
    private final TopicReader written;
    private final TopicReader committed;
    private final KafkaProducer<byte[], byte[]> producer;

    private WorldWriter(KafkaConnection kafka, TopicCatalogue topics) {
        String transactionalId = transactionalId(kafka, topics);
        this.topics = topics;
        List<TopicPartition> partitions = EntitiesFeed.partitions(topics);
        Map<String, Object> reading = kafka.consumer("hereabouts-world-written");
        // The request for the end offsets waits behind the reader's last fetch.
        reading.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 10);
        this.written = TopicReader.open(reading).assign(partitions);
        this.committed = TopicReader.open(kafka.committedConsumer("hereabouts-world-committed"))
                .assign(partitions);
        Map<String, Object> settings = kafka.producer("hereabouts-world");
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 5);
        settings.put(ProducerConfig.BUFFER_MEMORY_CONFIG, 4L * TopicCatalogue.MAX_REQUEST_BYTES);
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, transactionalId);
        this.transactionTimeoutMillis = new ProducerConfig(settings).getInt(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG);
        this.producer = new KafkaProducer<>(settings);
    }

    /** Returns the id that all writers share. It gets a higher number whenever Kafka has made it unusable. */
    private static String transactionalId(KafkaConnection kafka, TopicCatalogue topics) {
        String first = topics.prefix() + "world";
        try (var inspector = new TransactionInspector(kafka, "hereabouts-world-transactions", topics)) {
            String id = first;
            for (int number = 2; ; number++) {
                String next = first + "-" + number;
                if (!inspector.exists(next) && !inspector.isUnusable(id)) {
                    return id;
                }
                id = next;
            }
        } catch (ExecutionException e) {
            if (e.getCause() instanceof UnsupportedVersionException) {
                // If Kafka does not describe its transactions, no writer can have found an id unusable.
                return first;
            }
            throw e.getCause() instanceof KafkaException cause ? cause : new KafkaException(e);
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }

    /**
     * Opens a writer, and fences any other writer of the same Kafka topic.
     *
     * @throws KafkaException if Kafka does not answer in time
     */
    public static WorldWriter open(KafkaConnection kafka, TopicCatalogue topics) {
        WorldWriter writer = new WorldWriter(kafka, topics);
        try {
            writer.producer.initTransactions();
            writer.skipUsedVersions();
            return writer;
        } catch (RuntimeException e) {
            writer.close();
            throw e;
        }
    }

    /**
     * Writes probes until the sum of the end offsets, which gives the next version, has reached the last version. The
     * sum is lower if a partition has lost its end. Readers would then apply a new change set before older ones.
     */
    private void skipUsedVersions() {
        Map<TopicPartition, Long> ends = written.endOffsets();
        written.consumer()
                .beginningOffsets(ends.keySet())
                .forEach((partition, beginning) -> written.consumer()
                        .seek(partition, Math.max(beginning, requireNonNull(ends.get(partition)) - LAST_OFFSETS)));
        AtomicLong last = new AtomicLong();
        written.readToEnd(record -> {
            try {
                ChangeSetHeader.of(record.headers())
                        .ifPresent(header -> last.accumulateAndGet(header.version(), Math::max));
            } catch (UndecodableException e) {
                LOG.debug("Skipping a record without a version", e);
            }
        });
        long missing = last.get() - EntitiesFeed.version(ends);
        if (missing > 0) {
            producer.beginTransaction();
            for (long i = 0; i < missing; i++) {
                var _ = producer.send(new ProducerRecord<>(topics.entities(), 0, Keys.probe(), null));
            }
            commit();
        }
    }

    /**
     * Writes a change set atomically as the next world version. A reader that starts after this method has returned
     * sees the change set.
     *
     * <p>If this method throws, nothing is changed, with one exception: if the commit times out twice, it may still
     * have succeeded.
     *
     * @return the new version, which is higher than all earlier versions; 0 for an empty change set, which creates no
     *     version
     * @throws KafkaException if Kafka rejects the transaction, the transaction exceeds {@code transaction.timeout.ms},
     *     or another writer has fenced this writer
     */
    public long apply(ChangeSet changes) {
        return apply(EncodedChanges.of(changes));
    }

    /** Writes a change set like {@link #apply(ChangeSet)}. */
    public long apply(EncodedChanges changes) {
        if (changes.size() == 0) {
            return 0;
        }
        ChangeSetHeader header = new ChangeSetHeader(EntitiesFeed.version(written.endOffsets()) + 1, changes.size());
        Map<TopicPartition, Long> offsets = new ConcurrentHashMap<>();
        AtomicReference<@Nullable String> tooLarge = new AtomicReference<>();
        // Like Kafka's timeout, the wall clock keeps running while this machine is suspended.
        long begin = System.currentTimeMillis();
        try {
            producer.beginTransaction();
            for (EncodedEntity entity : changes.upserts()) {
                byte[] value = Framing.encode(entity.toRecord(header.version()));
                ProducerRecord<byte[], byte[]> record = record(entity.id(), value, header);
                PropertiesHeader.add(entity.properties(), record.headers());
                send(record, offsets, tooLarge);
            }
            for (EntityId id : changes.deletes()) {
                send(record(id, null, header), offsets, tooLarge);
            }
            commit();
            awaitVisible(offsets);
            return header.version();
        } catch (KafkaException e) {
            if (wasAborted(e)) {
                throw new KafkaException("the world was not changed: " + whyAborted(begin), e);
            }
            abort(e);
            throw tooLarge.get() == null ? e : new KafkaException(tooLarge.get(), e);
        }
    }

    /** Returns whether an error says that Kafka's coordinator has aborted the transaction without being asked. */
    private static boolean wasAborted(@Nullable Throwable error) {
        return switch (error) {
            case null -> false;
            case ProducerFencedException _, InvalidProducerEpochException _, InvalidTxnStateException _ -> true;
            default -> wasAborted(error.getCause());
        };
    }

    /** Kafka reports a transaction's timeout with the errors of a fenced producer, so only the time tells them apart. */
    private String whyAborted(long beginMillis) {
        long millis = System.currentTimeMillis() - beginMillis;
        return millis < transactionTimeoutMillis
                ? "another process has begun to change it; try again"
                : "writing to Kafka took " + millis + " ms, and Kafka aborts a transaction after "
                        + transactionTimeoutMillis
                        + " ms; try again, or raise kafka.settings.producer.transaction.timeout.ms";
    }

    /**
     * Commits the transaction, and retries once after a timeout. The first attempt may have succeeded, but Kafka does
     * not commit a transaction twice.
     */
    private void commit() {
        try {
            producer.commitTransaction();
        } catch (TimeoutException e) {
            producer.commitTransaction();
        }
    }

    /**
     * Waits up to 10 s until consumers can read the committed records. Kafka confirms a commit before it has written
     * the transaction markers to all partitions.
     */
    private void awaitVisible(Map<TopicPartition, Long> offsets) {
        long end = System.nanoTime() + VISIBILITY_TIMEOUT.toNanos();
        try {
            while (System.nanoTime() < end) {
                Map<TopicPartition, Long> ends = committed.endOffsets();
                if (offsets.entrySet().stream().allMatch(o -> ends.getOrDefault(o.getKey(), 0L) > o.getValue())) {
                    return;
                }
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            }
        } catch (KafkaException e) {
            // The change set is committed, so the caller must not get an exception.
            LOG.debug("Failed to read the last stable offsets", e);
        }
        LOG.warn(
                "The change set is committed, but was not visible to readers within {} s",
                VISIBILITY_TIMEOUT.toSeconds());
    }

    private ProducerRecord<byte[], byte[]> record(EntityId id, byte @Nullable [] value, ChangeSetHeader header) {
        byte[] key = id.bytes();
        int partition = Partitions.partitionOf(key, topics.entityPartitions());
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topics.entities(), partition, key, value);
        header.addTo(record.headers());
        return record;
    }

    private void send(
            ProducerRecord<byte[], byte[]> record,
            Map<TopicPartition, Long> offsets,
            AtomicReference<@Nullable String> tooLarge) {
        byte[] key = record.key();
        int size = record.value() == null ? 0 : record.value().length;
        // The producer calls back at the latest after delivery.timeout.ms, which ends this wait.
        unacknowledged.acquireUninterruptibly();
        var _ = producer.send(record, (ack, failure) -> {
            unacknowledged.release();
            // commitTransaction reports every failure, but does not say which record has caused it.
            if (failure instanceof RecordTooLargeException) {
                tooLarge.set("entity " + new String(key, StandardCharsets.UTF_8) + " needs " + size
                        + " bytes, which exceeds max.message.bytes of Kafka topic " + topics.entities()
                        + "; simplify its geometry, or keep the world model in PostGIS");
            }
            if (failure == null) {
                offsets.merge(new TopicPartition(ack.topic(), ack.partition()), ack.offset(), Math::max);
            }
        });
    }

    private void abort(KafkaException cause) {
        try {
            producer.abortTransaction();
        } catch (RuntimeException e) {
            // Kafka aborts the transaction anyway, after its timeout or when the next writer starts.
            cause.addSuppressed(e);
        }
    }

    @Override
    public void close() {
        producer.close(Duration.ofSeconds(5));
        written.close();
        committed.close();
    }
}
