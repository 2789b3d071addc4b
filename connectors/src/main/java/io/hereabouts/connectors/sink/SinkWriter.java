package io.hereabouts.connectors.sink;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.connectors.DeadLetterWriter;
import io.hereabouts.connectors.RecordSender;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.jspecify.annotations.Nullable;

/**
 * Writes the messages of a sink to Kafka, and decides when each message is acknowledged to the edge: only after Kafka
 * has acknowledged its record or its dead letter. Call {@link #write} only on the thread of the executor. The other
 * methods are thread-safe.
 */
final class SinkWriter {

    private static final Duration STALLED_AFTER = Duration.ofSeconds(10);

    private final SinkRecords records;
    private final BiConsumer<ProducerRecord<byte[], byte[]>, Callback> producer;
    private final DeadLetterWriter deadLetters;
    private final Executor executor;
    private final LongSupplier nanoTime;
    private final Counter written;
    private final CompletableFuture<String> end;
    private final AtomicInteger inFlight = new AtomicInteger();

    private volatile long progressNanos;
    private volatile boolean closing;

    /**
     * Creates a writer, and registers its metrics.
     *
     * @param producer writes to the cluster of the user's Kafka topic
     * @param deadLetterProducer writes to the cluster of Hereabouts
     * @param executor has the single thread that passes records to the producer
     * @param end is completed with the reason if a write fails
     */
    SinkWriter(
            SinkRecords records,
            BiConsumer<ProducerRecord<byte[], byte[]>, Callback> producer,
            RecordSender deadLetterProducer,
            String deadLetterTopic,
            Executor executor,
            LongSupplier nanoTime,
            MeterRegistry metrics,
            CompletableFuture<String> end) {
        this.records = records;
        this.producer = producer;
        this.deadLetters = new DeadLetterWriter(
                deadLetterProducer,
                deadLetterTopic,
                metrics,
                "hereabouts.sink.dead.letters",
                List.of("loop", "too_long"));
        this.executor = executor;
        this.nanoTime = nanoTime;
        this.written = metrics.counter("hereabouts.sink.written");
        this.end = end;
        metrics.gauge("hereabouts.sink.in.flight", inFlight);
    }

    /** Returns whether messages may be written, which is no longer the case when the sink has ended or is closing. */
    boolean isOpen() {
        return !closing && !end.isDone();
    }

    /**
     * Sends the record of a message, and returns without waiting for Kafka.
     *
     * @param now the current time in epoch milliseconds
     * @param acknowledge sends the PUBACK of the message; it can run on any thread
     */
    void write(Mqtt5Publish publish, long now, Runnable acknowledge) {
        if (inFlight.get() == 0) {
            progressNanos = nanoTime.getAsLong();
        }
        inFlight.incrementAndGet();
        try {
            ProducerRecord<byte[], byte[]> record = records.of(publish, now);
            if (records.isLoop(record)) {
                reject(
                        record,
                        acknowledge,
                        "loop",
                        "a source has read the message from that topic, so the sink would write to its own input");
                return;
            }
            producer.accept(record, (metadata, error) -> sent(record, acknowledge, error));
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    private void sent(ProducerRecord<byte[], byte[]> record, Runnable acknowledge, @Nullable Exception error) {
        if (error instanceof RecordTooLargeException) {
            // This callback can run on the producer's I/O thread, which must not block in another send.
            executor.execute(() -> reject(record, acknowledge, "too_long", error.getMessage()));
            return;
        }
        if (error == null) {
            written.increment();
        }
        complete(acknowledge, error);
    }

    private void reject(
            ProducerRecord<byte[], byte[]> record, Runnable acknowledge, String reason, @Nullable String detail) {
        String topic = records.naming().inOwnCluster(record.topic());
        ConsumerRecord<byte[], byte[]> bad = new ConsumerRecord<>(topic, -1, -1, record.key(), record.value());
        record.headers().forEach(bad.headers()::add);
        try {
            var _ = deadLetters.write(bad, reason, detail, (metadata, error) -> complete(acknowledge, error));
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    private void complete(Runnable acknowledge, @Nullable Exception error) {
        if (error != null) {
            fail(error);
            return;
        }
        progressNanos = nanoTime.getAsLong();
        inFlight.decrementAndGet();
        acknowledge.run();
    }

    /**
     * Ends the sink because a write has failed. Unacknowledged messages stay in the MQTT session, so the next sink with
     * the same id receives them.
     */
    private void fail(Exception error) {
        if (!closing) {
            end.complete("Failed to write to Kafka topic " + records.target().name() + ": " + error);
        }
    }

    /** Returns a reason for the health check if writes are pending and Kafka has acknowledged none for 10 s. */
    Optional<String> stalled() {
        if (inFlight.get() == 0 || nanoTime.getAsLong() - progressNanos <= STALLED_AFTER.toNanos()) {
            return Optional.empty();
        }
        return Optional.of("Kafka has acknowledged no write to "
                + records.target().name() + " for " + STALLED_AFTER.toSeconds() + " s");
    }

    /** Prepares for the closing of the producer. The writes that it then aborts do not count as a failure. */
    void beginClosing() {
        closing = true;
    }
}
