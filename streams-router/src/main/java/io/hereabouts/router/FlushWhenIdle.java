package io.hereabouts.router;

import io.hereabouts.runtime.kafka.OrderedProducer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Lets the size of a router's produce requests follow its load. The producer of a stream thread lingers for as long as
 * the thread has records to route, and is flushed when the thread would wait for more.
 *
 * <p>No fixed {@code linger.ms} can do this. With 0, the first delivery of each batch of publications would get a
 * request of its own. With more, every delivery of an idle router would be delayed. Thread-safe.
 */
final class FlushWhenIdle {

    /** The longest time that a delivery waits in a router that is never idle. */
    static final int LINGER_MILLIS = 5;

    /** The producer of the current stream thread, if it has got a record since its last flush. */
    private static final ThreadLocal<Producer<?, ?>> UNFLUSHED = new ThreadLocal<>();

    private FlushWhenIdle() {}

    /**
     * Creates the producer of a stream thread. A failed write ends that thread, because the edges' watermarks allow no
     * gap. A new thread then repeats all partitions from their committed offsets.
     */
    static Producer<byte[], byte[]> newProducer(Map<String, Object> config) {
        return new OrderedProducer(config) {
            @Override
            protected boolean maySkip(Exception failure) {
                return OversizedRecordHandler.drops(failure);
            }

            @Override
            public Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record, @Nullable Callback callback) {
                UNFLUSHED.set(this);
                return super.send(record, callback);
            }
        };
    }

    /**
     * Polls the consumer of the current stream thread. If no records are ready and the thread has sent some, this
     * method does not wait for new records. It flushes the thread's producer instead, which blocks until Kafka has
     * answered, as a commit does.
     */
    static ConsumerRecords<byte[], byte[]> poll(
            Function<Duration, ConsumerRecords<byte[], byte[]>> consumer, Duration timeout) {
        Producer<?, ?> producer = UNFLUSHED.get();
        if (producer == null) {
            return consumer.apply(timeout);
        }
        ConsumerRecords<byte[], byte[]> ready = consumer.apply(Duration.ZERO);
        if (ready.isEmpty()) {
            UNFLUSHED.remove();
            producer.flush();
        }
        return ready;
    }
}
