package io.hereabouts.connectors;

import io.hereabouts.runtime.kafka.DeadLetters;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes records that a connector cannot process to the Kafka topic {@code dead-letters}, and counts them by reason.
 * Only the first record of each reason is logged. Not thread-safe.
 */
public final class DeadLetterWriter {

    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterWriter.class);

    private final RecordSender producer;
    private final String topic;
    private final MeterRegistry metrics;
    private final String counter;
    private final Set<String> logged = new HashSet<>();

    /**
     * Creates a writer, and registers its metric.
     *
     * @param counter the name of the metric that counts the dead letters
     * @param reasons the reasons for which the metric is registered at once, so that it reports 0 before the first
     *     failure
     */
    public DeadLetterWriter(
            RecordSender producer, String topic, MeterRegistry metrics, String counter, List<String> reasons) {
        this.producer = producer;
        this.topic = topic;
        this.metrics = metrics;
        this.counter = counter;
        reasons.forEach(reason -> metrics.counter(counter, "reason", reason));
    }

    public Future<RecordMetadata> write(
            ConsumerRecord<byte[], byte[]> bad, String reason, @Nullable String detail, Callback written) {
        if (logged.add(reason)) {
            LOG.warn(
                    "A record of Kafka topic {} goes to {}: {}; further records with the reason"
                            + " '{}' are counted but not logged",
                    bad.topic(),
                    topic,
                    detail,
                    reason);
        }
        return producer.send(DeadLetters.record(topic, bad, reason, detail), (metadata, error) -> {
            if (error == null) {
                metrics.counter(counter, "reason", reason).increment();
            }
            written.onCompletion(metadata, error);
        });
    }
}
