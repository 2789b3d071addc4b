package io.hereabouts.cluster.lease;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the Kafka topic {@code edges}, which contains the leases of the edges, and keeps an
 * {@link EdgeRegistry} up to date with the records that were read.
 *
 * <p>The Kafka topic has one partition. A process that writes a record and then reads up to its offset has therefore
 * seen every earlier record, and all processes agree on which of two competing records came first. Not thread-safe.
 */
public final class EdgesLog implements AutoCloseable {

    private static final int TIMEOUT_MS = 30_000;

    private final TopicPartition partition;
    private final TopicReader reader;
    private final KafkaConnection kafka;
    private final String clientId;
    /** The producer, which is created at the first write so that a process that only reads needs none. */
    private @Nullable KafkaProducer<byte[], byte[]> producer;

    private final EdgeRegistry registry = new EdgeRegistry();

    /** True if the Kafka topic was truncated or recreated, so that the registry must be rebuilt from the beginning. */
    private boolean stale;

    /** Creates the Kafka consumer. The registry stays empty until one of the methods that read is called. */
    public EdgesLog(KafkaConnection kafka, String clientId, TopicCatalogue topics) {
        this.kafka = kafka;
        this.clientId = clientId;
        this.partition = new TopicPartition(topics.edges(), 0);
        // Probe records are read too, because their log append times advance the clock by which leases expire.
        this.reader = TopicReader.openUnfiltered(TopicReader.longPolling(kafka.consumer(clientId)))
                .assign(List.of(partition));
    }

    /** Returns the registry, which reflects all records that were read so far. */
    public EdgeRegistry registry() {
        return registry;
    }

    /** Reads the Kafka topic to its current end, and applies the records to the registry. */
    public void readToEnd() {
        readToEnd(event -> {});
    }

    /**
     * Reads the Kafka topic to its current end. Each event is passed to {@code each} after the registry has applied it.
     */
    public void readToEnd(Consumer<EdgeEvent> each) {
        reader.readToEnd(record -> apply(record, each));
    }

    /**
     * Reads up to and including the record at an offset.
     *
     * @param each receives each event after the registry has applied it
     * @throws KafkaException if the offset is not reached within 30 s
     */
    public void readTo(long offset, Consumer<EdgeEvent> each) {
        if (!await(() -> reader.hasReached(Map.of(partition, offset + 1)), Duration.ofMillis(TIMEOUT_MS), each)) {
            throw new KafkaException("Timed out after " + TIMEOUT_MS + " ms reading Kafka topic " + partition.topic()
                    + " up to offset " + offset);
        }
    }

    /** Reads records until a condition on the {@link #registry} is true. Returns false if the timeout elapses first. */
    public boolean await(BooleanSupplier condition, Duration timeout) {
        return await(condition, timeout, event -> {});
    }

    private boolean await(BooleanSupplier condition, Duration timeout, Consumer<EdgeEvent> each) {
        long end = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            long left = end - System.nanoTime();
            if (left < 0) {
                return false;
            }
            read(Duration.ofNanos(left).plusMillis(1), each);
        }
        return true;
    }

    /** Polls Kafka once, waiting up to 1 s. Each event is passed to {@code each} after the registry has applied it. */
    public void read(Consumer<EdgeEvent> each) {
        reader.poll().forEach(record -> apply(record, each));
    }

    /** Polls Kafka once like {@link #read(Consumer)}, but waits at most {@code wait} for a record. */
    public void read(Duration wait, Consumer<EdgeEvent> each) {
        reader.poll(wait).forEach(record -> apply(record, each));
    }

    private void apply(ConsumerRecord<byte[], byte[]> record, Consumer<EdgeEvent> each) {
        if (record.key() != null) {
            registry.read(record.offset(), record.timestamp(), record.key(), record.value())
                    .ifPresent(each);
        }
    }

    /**
     * Returns a follower, not yet started, that continues reading at the current position on a thread of its own. The
     * follower takes ownership of this log, and closes it when it stops.
     *
     * <p>If the Kafka topic is truncated or recreated, the registry is rebuilt before the task runs again. The task
     * receives no events for the records that are read during the rebuild.
     *
     * @param task must call {@link #read} in each poll, and may also call {@link #write}
     */
    public TopicFollower follower(TopicFollower.Task task) {
        return new TopicFollower(reader, new TopicFollower.Task() {
            @Override
            public void poll() throws InterruptedException {
                if (stale) {
                    registry.clear();
                    reader.seekToBeginning(List.of(partition));
                    readToEnd();
                    stale = false;
                }
                task.poll();
            }

            @Override
            public void onError(RuntimeException error) {
                stale |= error instanceof OffsetOutOfRangeException;
                task.onError(error);
            }

            @Override
            public void onStop(@Nullable Throwable cause) {
                try {
                    task.onStop(cause);
                } finally {
                    closeProducer();
                }
            }
        });
    }

    /**
     * Writes a record to the Kafka topic {@code edges}, and waits for the acknowledgement.
     *
     * @return the offset of the record
     * @throws KafkaException if Kafka does not acknowledge the record
     */
    public long write(byte[] key, byte @Nullable [] value) throws InterruptedException {
        try {
            return producer()
                    .send(new ProducerRecord<>(partition.topic(), partition.partition(), key, value))
                    .get(TIMEOUT_MS + 1_000L, TimeUnit.MILLISECONDS)
                    .offset();
        } catch (ExecutionException | java.util.concurrent.TimeoutException e) {
            throw new KafkaException("Failed to write to Kafka topic " + partition.topic() + ": " + e, e);
        }
    }

    private KafkaProducer<byte[], byte[]> producer() {
        KafkaProducer<byte[], byte[]> opened = producer;
        if (opened == null) {
            Map<String, Object> settings = kafka.producer(clientId);
            settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, TIMEOUT_MS);
            settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, TIMEOUT_MS / 2);
            settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, TIMEOUT_MS);
            opened = new KafkaProducer<>(settings);
            producer = opened;
        }
        return opened;
    }

    private void closeProducer() {
        if (producer != null) {
            producer.close(Duration.ofSeconds(2));
        }
    }

    @Override
    public void close() {
        try (reader) {
            closeProducer();
        }
    }
}
