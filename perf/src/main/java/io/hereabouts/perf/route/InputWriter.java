package io.hereabouts.perf.route;

import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/** Writes the inputs of a measurement without waiting for each. Thread-safe. */
final class InputWriter {

    private final Producer<byte[], byte[]> producer;
    private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();

    InputWriter(Producer<byte[], byte[]> producer) {
        this.producer = producer;
    }

    void send(String topic, int partition, byte[] key, byte[] value) {
        var unused = producer.send(new ProducerRecord<>(topic, partition, key, value), (ack, failed) -> {
            if (failed != null) {
                failure.compareAndSet(null, failed);
            }
        });
    }

    /**
     * Returns when Kafka has all of it.
     *
     * @throws KafkaException if it did not take a record
     */
    void flush() {
        producer.flush();
        Exception failed = failure.get();
        if (failed != null) {
            throw new KafkaException("the inputs could not be written", failed);
        }
    }
}
