package io.hereabouts.bridge.runtime;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.DaemonThreads;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka producer whose {@link #send} never blocks, so that event loops can call it. The producer fetches all metadata
 * when it is opened, and a record fails at once if the buffer is full. The producer is idempotent, so the records that
 * one caller sends to one partition arrive in order. Thread-safe.
 */
public final class EdgeProducer implements AutoCloseable {

    private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration NO_TIMEOUT = Duration.ofMillis(Integer.MAX_VALUE);
    private static final long NEVER_IDLE_MILLIS = TimeUnit.DAYS.toMillis(3650);

    private final KafkaProducer<byte[], byte[]> producer;
    private final KafkaHealth health;
    private final long bufferBytes;
    private final boolean lingers;
    private final LoneRecords loneRecords = new LoneRecords();

    /**
     * Flushes the producer, so that {@link LoneRecords} are sent without waiting for {@code linger.ms}. This needs its
     * own thread, because Kafka's {@code flush} blocks.
     */
    private final ExecutorService flusher;

    private EdgeProducer(Map<String, Object> settings, KafkaHealth health) {
        this.producer = new KafkaProducer<>(settings);
        this.bufferBytes = (Long) Objects.requireNonNull(
                ProducerConfig.configDef().parse(settings).get(ProducerConfig.BUFFER_MEMORY_CONFIG));
        this.health = health;
        this.lingers =
                !String.valueOf(settings.get(ProducerConfig.LINGER_MS_CONFIG)).equals("0");
        this.flusher = new ThreadPoolExecutor(
                0,
                1,
                1,
                TimeUnit.MINUTES,
                new ArrayBlockingQueue<>(1),
                DaemonThreads.named(settings.get(ProducerConfig.CLIENT_ID_CONFIG) + "-flush"),
                new ThreadPoolExecutor.DiscardPolicy());
    }

    /**
     * Connects, and waits for the metadata of the Kafka topics.
     *
     * @param timeout the time after which a record fails if Kafka has not acknowledged it
     * @param topics all Kafka topics that will be written to
     */
    static EdgeProducer open(
            KafkaConnection kafka, String clientId, Duration timeout, List<String> topics, KafkaHealth health) {
        Map<String, Object> settings = kafka.producer(clientId);
        int timeoutMillis = Math.toIntExact(timeout.toMillis());
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, timeoutMillis);
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, Math.clamp(timeoutMillis / 2, 1, 30_000));
        if (!timeout.equals(NO_TIMEOUT)) {
            // Only one request may be in flight. After a batch has expired, the producer bumps its epoch, and Kafka no
            // longer recognizes a retry as a duplicate. Kafka could still read a second request from the old
            // connection, and would then store its records twice.
            settings.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
        }
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, 0);
        settings.put(ProducerConfig.METADATA_MAX_IDLE_CONFIG, NEVER_IDLE_MILLIS);
        // By default, the client discards its metadata as soon as no broker answers. Every record would then fail at
        // once, even a publication of QoS 2 that must be retried until Kafka has it.
        settings.put(CommonClientConfigs.METADATA_RECOVERY_STRATEGY_CONFIG, "none");
        EdgeProducer opened = new EdgeProducer(settings, health);
        try {
            for (String topic : topics) {
                opened.awaitMetadata(topic);
            }
            return opened;
        } catch (RuntimeException | InterruptedException e) {
            opened.close();
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw new IllegalStateException("Cannot write to Kafka topics: " + e.getMessage(), e);
        }
    }

    /**
     * Opens a producer that retries each record until Kafka acknowledges it or the producer is closed. Its results do
     * not affect {@link KafkaHealth}, because a late acknowledgement does not show that Kafka answers in time.
     */
    public static EdgeProducer openWithoutTimeout(KafkaConnection kafka, String clientId, List<String> topics) {
        return open(kafka, clientId, NO_TIMEOUT, topics, new KafkaHealth());
    }

    /** Returns the producer's {@code buffer.memory}. */
    public long bufferBytes() {
        return bufferBytes;
    }

    /** Returns the number of partitions of a Kafka topic whose metadata the producer has already fetched. */
    public int partitionsOf(String topic) {
        return producer.partitionsFor(topic).size();
    }

    /** The callback for the outcome of one record. It is called once, on the producer's or the sender's thread. */
    public interface Acknowledged {
        /**
         * Reports that Kafka has stored the record, or that the write has failed.
         *
         * @param offset the record's offset; negative after a failure, or if Kafka has not returned the offset
         * @param failure null if Kafka has stored the record
         */
        void acknowledged(long offset, @Nullable Exception failure);
    }

    /** Sends a record without blocking. The outcome is reported on the producer's thread or the calling thread. */
    public void send(ProducerRecord<byte[], byte[]> record, Acknowledged done) {
        if (append(record, done)) {
            flush();
        }
    }

    /**
     * Adds a record to its batch, where it waits for {@code linger.ms} or for a {@link #flush}.
     *
     * @return whether the record is {@linkplain LoneRecords lone}
     */
    @SuppressWarnings("FutureReturnValueIgnored") // the callback says it all
    boolean append(ProducerRecord<byte[], byte[]> record, Acknowledged done) {
        boolean isLone = loneRecords.begin();
        try {
            producer.send(record, (metadata, failure) -> {
                loneRecords.end();
                if (failure == null) {
                    health.succeeded();
                } else {
                    health.failed(failure);
                }
                done.acknowledged(metadata != null && metadata.hasOffset() ? metadata.offset() : -1, failure);
            });
        } catch (KafkaException | IllegalStateException e) {
            loneRecords.end();
            done.acknowledged(-1, e);
        }
        return isLone;
    }

    /** Makes the producer send all batches now. Does not block. */
    void flush() {
        if (lingers) {
            flusher.execute(producer::flush);
        }
    }

    /** Blocks until the producer has the metadata of a further Kafka topic. Returns false after 30 s without it. */
    public boolean fetchMetadata(String topic) throws InterruptedException {
        try {
            awaitMetadata(topic);
            return true;
        } catch (TimeoutException e) {
            return false;
        }
    }

    private void awaitMetadata(String topic) throws InterruptedException {
        long end = System.nanoTime() + OPEN_TIMEOUT.toNanos();
        while (true) {
            try {
                producer.partitionsFor(topic);
                return;
            } catch (TimeoutException e) {
                if (System.nanoTime() - end > 0) {
                    throw e;
                }
                TimeUnit.MILLISECONDS.sleep(20);
            }
        }
    }

    /** Closes the producer at once. All records that have not been sent fail. */
    public void abandon() {
        producer.close(Duration.ZERO);
    }

    @Override
    public void close() {
        flusher.shutdown();
        producer.close(Duration.ofSeconds(5));
    }
}
