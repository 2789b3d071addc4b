package io.hereabouts.runtime.kafka;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka producer that leaves no gaps: if a record is in a partition, so are all records that were sent to that
 * partition before. Use it wherever a reader takes a record as proof of the earlier records, as a watermark does.
 *
 * <p>Idempotence alone does not ensure this. When a batch expires, because of an outage or a step of the wall clock, a
 * plain producer continues with the next batch. This producer closes itself instead. All waiting records fail with the
 * same cause, and {@link #send} and {@link #flush} throw a {@link KafkaException} from then on. The owner must repeat
 * its work with a new producer. Thread-safe.
 */
public class OrderedProducer extends KafkaProducer<byte[], byte[]> {
    private final AtomicReference<@Nullable Exception> firstFailure = new AtomicReference<>();

    /** @param settings the settings of an idempotent producer, usually from {@link KafkaConnection#producer} */
    public OrderedProducer(Map<String, Object> settings) {
        super(withOneRequestInFlight(settings), new ByteArraySerializer(), new ByteArraySerializer());
    }

    /**
     * A broker accepts any sequence number from a producer that it does not know yet. A second request could therefore
     * overtake a first request that must be retried (KAFKA-15591).
     */
    private static Map<String, Object> withOneRequestInFlight(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
        return all;
    }

    /** Returns whether the owner drops a record for good after this failure, so that later records may follow. */
    protected boolean maySkip(Exception failure) {
        return false;
    }

    @Override
    public Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record, @Nullable Callback callback) {
        throwIfFailed();
        try {
            return super.send(record, (metadata, failure) -> {
                Exception reported = failure == null || maySkip(failure) ? failure : stop(failure);
                if (callback != null) {
                    callback.onCompletion(metadata, reported);
                }
            });
        } catch (KafkaException | IllegalStateException e) {
            // Another record may just have failed, and closed the producer.
            throwIfFailed();
            throw e;
        }
    }

    @Override
    public void flush() {
        super.flush();
        throwIfFailed();
    }

    /** Closes the producer before it can send its next batch, and returns the first failure. */
    private Exception stop(Exception failure) {
        Exception earlier = firstFailure.compareAndExchange(null, failure);
        if (earlier != null) {
            return earlier;
        }
        close(Duration.ZERO);
        return failure;
    }

    private void throwIfFailed() {
        Exception failure = firstFailure.get();
        if (failure != null) {
            throw new KafkaException("The producer has stopped after a failed write: " + failure, failure);
        }
    }
}
