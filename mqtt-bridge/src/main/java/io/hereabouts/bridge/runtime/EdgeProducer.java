package io.hereabouts.bridge.runtime;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.HealthCheck;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka producer whose {@link #send} never blocks, so that event loops can call it. The producer fetches all metadata
 * when it is opened, and a record fails at once if the buffer is full. The producer is idempotent, so the records that
 * one caller sends to one partition arrive in order. While no broker answers, records {@linkplain WaitingRecords wait}
 * for the brokers, which may come back at other addresses. Thread-safe.
 */
public final class EdgeProducer implements HealthCheck, AutoCloseable {

    private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration NO_TIMEOUT = Duration.ofMillis(Integer.MAX_VALUE);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** An estimate of the heap that the objects of a waiting record take, in bytes. */
    private static final int RECORD_OVERHEAD = 256;

    private static final long NEVER_IDLE_MILLIS = TimeUnit.DAYS.toMillis(3650);

    private final KafkaProducer<byte[], byte[]> producer;
    private final KafkaHealth health;
    private final long bufferBytes;
    private final boolean lingers;
    private final LoneRecords loneRecords = new LoneRecords();
    private final ProducerFailure producerFailure = new ProducerFailure();
    private final WaitingRecords waiting;
    private final Map<String, Integer> partitionCounts = new ConcurrentHashMap<>();

    /**
     * Flushes the producer, so that {@link LoneRecords} are sent without waiting for {@code linger.ms}. This needs its
     * own thread, because Kafka's {@code flush} blocks.
     */
    private final ExecutorService flusher;

    private EdgeProducer(Map<String, Object> settings, Duration timeout, KafkaHealth health) {
        this.producer = new KafkaProducer<>(settings);
        this.bufferBytes = (Long) Objects.requireNonNull(
                ProducerConfig.configDef().parse(settings).get(ProducerConfig.BUFFER_MEMORY_CONFIG));
        this.health = health;
        this.waiting = new WaitingRecords(
                bufferBytes, timeout, DaemonThreads.named(settings.get(ProducerConfig.CLIENT_ID_CONFIG) + "-waiting"));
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
     * @param timeout the time after which a record fails if Kafka has not acknowledged it. For a record that has
     *     waited for the brokers, this time begins again when they answer.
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
        EdgeProducer opened = new EdgeProducer(settings, timeout, health);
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
        return Objects.requireNonNull(partitionCounts.get(topic), topic);
    }

    /** The callback for the outcome of one record. It is called once, on a thread of the producer or of the sender. */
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
    boolean append(ProducerRecord<byte[], byte[]> record, Acknowledged done) {
        boolean isLone = loneRecords.begin();
        Write write = new Write(record, done);
        if (!waiting.isEmpty() || !write.offer()) {
            write.hasWaited = true;
            waiting.add(write);
        }
        return isLone;
    }

    /** A record on its way into the producer, and the callback for its outcome. */
    private final class Write implements WaitingRecords.Write, Callback {
        private final ProducerRecord<byte[], byte[]> record;
        private final Acknowledged done;
        private boolean hasWaited;

        /** A producer that has failed for good can both throw for a record and call back for it. */
        private final AtomicBoolean hasFailed = new AtomicBoolean();

        /** The thread that is in {@code send}. A callback on this thread means that the record was not accepted. */
        private @Nullable Thread sender;

        private @Nullable Exception refusal;

        Write(ProducerRecord<byte[], byte[]> record, Acknowledged done) {
            this.record = record;
            this.done = done;
        }

        @Override
        public int bytes() {
            return RECORD_OVERHEAD + lengthOf(record.key()) + lengthOf(record.value());
        }

        private static int lengthOf(byte @Nullable [] bytes) {
            return bytes == null ? 0 : bytes.length;
        }

        @Override
        public boolean offer() {
            refusal = null;
            sender = Thread.currentThread();
            try {
                var _ = producer.send(record, this);
                producerFailure.accepted();
            } catch (KafkaException | IllegalStateException e) {
                producerFailure.rejected(e, System.nanoTime());
                refusal = e;
            } finally {
                sender = null;
            }
            Exception refused = refusal;
            if (refused == null) {
                return true;
            }
            if (mustWait(refused)) {
                return false;
            }
            fail(refused);
            return true;
        }

        private boolean mustWait(Exception refused) {
            return switch (refused) {
                // The records that have waited arrive all at once, and need time to pass through the buffer.
                case BufferExhaustedException _ -> hasWaited;
                case TimeoutException _ -> !isKnownToBeMissing();
                // Only the wait for metadata reports this failure. Accepted records are retried after it too.
                case AuthenticationException _ -> true;
                default -> false;
            };
        }

        /** Returns whether Kafka has answered without the record's partition. Waiting would block all later records. */
        private boolean isKnownToBeMissing() {
            try {
                int count = producer.partitionsFor(record.topic()).size();
                return record.partition() != null && record.partition() >= count;
            } catch (TimeoutException e) {
                // The cause is the error that Kafka has returned for the topic.
                return e.getCause() != null;
            } catch (KafkaException | IllegalStateException e) {
                // The next offer reports this failure, if it lasts.
                return false;
            }
        }

        @Override
        public void onCompletion(@Nullable RecordMetadata metadata, @Nullable Exception failure) {
            if (failure == null) {
                loneRecords.end();
                health.succeeded();
                done.acknowledged(metadata != null && metadata.hasOffset() ? metadata.offset() : -1, null);
            } else if (Thread.currentThread().equals(sender)) {
                refusal = failure;
            } else {
                fail(failure);
            }
        }

        @Override
        public void fail(Exception failure) {
            if (hasFailed.getAndSet(true)) {
                return;
            }
            loneRecords.end();
            health.failed(failure);
            done.acknowledged(-1, failure);
        }
    }

    @Override
    public Optional<String> dead() {
        return producerFailure.fatal();
    }

    @Override
    public List<String> notReady() {
        return List.of();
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
                partitionCounts.put(topic, producer.partitionsFor(topic).size());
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
        producer.close(waiting.awaitEmpty(CLOSE_TIMEOUT));
        // The closed producer refuses the records that still wait, and their callbacks should run before this returns.
        waiting.awaitEmpty(CLOSE_TIMEOUT);
    }
}
