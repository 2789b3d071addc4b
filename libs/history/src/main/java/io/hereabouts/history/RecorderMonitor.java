package io.hereabouts.history;

import io.hereabouts.runtime.kafka.DeadLetters;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports on the recording of messages or of events: by metrics, by dead letters, and by logging when an outage begins
 * and when it ends. Only one thread at a time may call its methods.
 */
final class RecorderMonitor implements BatchWriter.Listener, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RecorderMonitor.class);

    /** The length of a failure that fits into the metadata of a committed offset. */
    private static final int MAX_FAILURE_LENGTH = 1_000;

    private final RecorderConfig config;
    private final String table;
    private final Counter rows;
    private final Counter deadLetters;
    private volatile String failure = "";
    private volatile Optional<Instant> watermark = Optional.empty();

    /** Null until the first dead letter, because most recorders never write one. */
    private @Nullable KafkaProducer<byte[], byte[]> producer;

    RecorderMonitor(RecorderConfig config, String table, MeterRegistry registry) {
        this.config = config;
        this.table = table;
        this.rows = registry.counter("hereabouts.history.rows", "table", table);
        this.deadLetters = registry.counter("hereabouts.history.dead.letters", "table", table);
        Gauge.builder("hereabouts.history.failing", () -> failure.isEmpty() ? 0 : 1)
                .tag("table", table)
                .register(registry);
        Gauge.builder("hereabouts.history.delay", this::delaySeconds)
                .tag("table", table)
                .baseUnit("seconds")
                .register(registry);
    }

    private long delaySeconds() {
        return watermark
                .map(time -> Duration.between(time, Instant.now()).toSeconds())
                .orElse(0L);
    }

    String clientId() {
        return "hereabouts-history-" + table;
    }

    /** Returns why nothing can be recorded, or an empty string. */
    String failure() {
        return failure;
    }

    void onFailure(String cause) {
        if (failure.isEmpty()) {
            LOG.warn("Cannot record {}, which wait in Kafka for up to topics.retention: {}", table, cause);
        }
        failure = cause.substring(0, Math.min(cause.length(), MAX_FAILURE_LENGTH));
    }

    /**
     * Ends any outage.
     *
     * @param reached the oldest watermark; empty if there is nothing to record
     */
    void onProgress(Optional<Instant> reached) {
        if (!failure.isEmpty()) {
            LOG.warn("The recording of {} no longer fails", table);
        }
        failure = "";
        watermark = reached;
    }

    @Override
    public void onStored(int count) {
        rows.increment(count);
    }

    @Override
    public void onDeadLetter(ConsumerRecord<byte[], byte[]> record, String reason, @Nullable String detail)
            throws InterruptedException {
        if (producer == null) {
            LOG.warn(
                    "Some {} cannot be recorded; see Kafka topic {}: {}",
                    table,
                    config.topics().deadLetters(),
                    detail);
            producer = new KafkaProducer<>(config.kafka().producer(clientId() + "-dead-letters"));
        }
        try {
            producer.send(DeadLetters.record(config.topics().deadLetters(), record, reason, "recorder: " + detail))
                    .get();
        } catch (ExecutionException e) {
            throw new KafkaException("Cannot write a dead letter: " + e.getCause(), e);
        }
        deadLetters.increment();
    }

    @Override
    public void close() {
        if (producer != null) {
            producer.close(Duration.ZERO);
        }
    }
}
