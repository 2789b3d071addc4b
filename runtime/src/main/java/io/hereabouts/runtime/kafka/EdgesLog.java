package io.hereabouts.runtime.kafka;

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
 * Reads the Kafka topic {@code edges} from its beginning, follows it, and writes to it. A process that writes a record
 * and then reads up to it knows everything that came before it. All processes see the same order, so they agree on who
 * was first. For one thread.
 *
 * @see EdgeRegistry
 */
public final class EdgesLog implements AutoCloseable {

    private static final int TIMEOUT_MS = 30_000;

    private final TopicPartition partition;
    private final TopicReader reader;
    private final KafkaConnection kafka;
    private final String clientId;
    /** Made at the first write; null in a process that only reads. */
    private @Nullable KafkaProducer<byte[], byte[]> producer;

    private final EdgeRegistry registry = new EdgeRegistry();

    /** Whether the registry has to be read again from the beginning. */
    private boolean stale;

    /** Connects; nothing is read yet. */
    public EdgesLog(KafkaConnection kafka, String clientId, TopicCatalogue topics) {
        this.kafka = kafka;
        this.clientId = clientId;
        this.partition = new TopicPartition(topics.edges(), 0);
        // probes carry the log append time, by which leases expire
        this.reader = TopicReader.openUnfiltered(TopicReader.longPolling(kafka.consumer(clientId)))
                .assign(List.of(partition));
    }

    /** What was read so far. */
    public EdgeRegistry registry() {
        return registry;
    }

    /** Reads what is there now. */
    public void readToEnd() {
        readToEnd(event -> {});
    }

    /** Reads the Kafka topic to its current end, and passes on each event after the registry has applied it. */
    public void readToEnd(Consumer<EdgeEvent> each) {
        reader.readToEnd(record -> apply(record, each));
    }

    /**
     * Reads until the record with this offset has been read.
     *
     * @param each as in {@link #read}
     * @throws KafkaException if that takes more than 30 s
     */
    public void readTo(long offset, Consumer<EdgeEvent> each) {
        if (!await(() -> reader.hasReached(Map.of(partition, offset + 1)), Duration.ofMillis(TIMEOUT_MS), each)) {
            throw new KafkaException("Timed out after " + TIMEOUT_MS + " ms reading Kafka topic " + partition.topic()
                    + " up to offset " + offset);
        }
    }

    /** Reads on until a condition on the {@link #registry} holds; false if it did not in time. */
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

    /** Polls once, for up to 1 s; passes on each event after the registry has applied it. */
    public void read(Consumer<EdgeEvent> each) {
        reader.poll().forEach(record -> apply(record, each));
    }

    /** As {@link #read(Consumer)}, but waits at most this long for a record. */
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
     * Hands this log to a follower, not yet started, that continues where the log stands and closes it. If the topic is
     * truncated or recreated, the registry is rebuilt without events before the task runs again.
     *
     * @param task calls {@link #read}; may also write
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
     * Writes a record.
     *
     * @return its offset
     * @throws KafkaException if Kafka does not acknowledge it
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
