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
 * A Kafka producer that never blocks, because event loops call it. It fetches all metadata when it is opened, and a
 * record fails at once if the buffer is full. The producer is idempotent, so the records that one caller sends to one
 * partition arrive in order. Thread-safe.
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

    /** Ends the linger of lone records. It takes a thread, because Kafka's {@code flush} blocks. */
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
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, Math.max(1, Math.min(timeoutMillis / 2, 30_000)));
        if (!timeout.equals(NO_TIMEOUT)) {
            // After an expired batch the producer bumps its epoch, and Kafka no longer recognizes a retry. A second
            // request in flight could still be read from the old connection, and its records be stored twice.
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
     * As {@link #open}, but a record that Kafka has not acknowledged is sent again until this is closed. Its results do
     * not count as Kafka's health, because a record that Kafka acknowledges eventually does not show that Kafka answers
     * in time.
     */
    public static EdgeProducer openWithoutTimeout(KafkaConnection kafka, String clientId, List<String> topics) {
        return open(kafka, clientId, NO_TIMEOUT, topics, new KafkaHealth());
    }

    /** The producer's {@code buffer.memory}. */
    public long bufferBytes() {
        return bufferBytes;
    }

    /** How many partitions the topic has; only for topics named at opening. */
    public int partitionsOf(String topic) {
        return producer.partitionsFor(topic).size();
    }

    /** Notified once of the outcome of a record, by a thread of the producer or by the one that sent it. */
    public interface Acknowledged {
        /**
         * @param offset of the record; negative if Kafka has it but does not say where
         * @param failure null if Kafka has it
         */
        void acknowledged(long offset, @Nullable Exception failure);
    }

    /** Sends a record, and reports the outcome on a thread of the producer or on this one. */
    @SuppressWarnings("FutureReturnValueIgnored") // the callback says it all
    public void send(ProducerRecord<byte[], byte[]> record, Acknowledged done) {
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
        if (isLone && lingers) {
            flusher.execute(producer::flush);
        }
    }

    /** Blocks until the producer has the metadata of another Kafka topic. Returns false if that is unavailable. */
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
