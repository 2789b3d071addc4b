package io.hereabouts.tracker;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.streams.KafkaClientSupplier;

/**
 * Supplies the Kafka clients for Kafka Streams: a producer that flushes the caches of entities before each commit, and
 * a main consumer that fetches in batches, and waits in long polls while the tracker is idle.
 *
 * <p>{@code poll.ms} must be short for commits to be punctual, and then keeps an idle stream thread busy. With the long
 * polls, an idle {@code up} took 0.04 cores instead of 0.07. Thread-safe.
 */
final class PacedClientSupplier implements KafkaClientSupplier {

    /** The longest poll of an idle stream thread, and thus the time by which it can delay a punctuation. */
    private static final Duration IDLE_POLL = Duration.ofMillis(500);

    /**
     * The time for which Kafka collects publications before it answers a fetch. Without this wait, the tracker would
     * fetch once for each write of an edge, which is a fifth of all requests to Kafka at low traffic.
     */
    private static final int FETCH_WAIT_MILLIS = 100;

    /** Kafka answers earlier if it has this many bytes, so a busy tracker does not wait. */
    private static final int FETCH_MIN_BYTES = 32 << 10;

    private final ThreadLocal<Commits> commitsOfThread;

    PacedClientSupplier(ThreadLocal<Commits> commitsOfThread) {
        this.commitsOfThread = commitsOfThread;
    }

    @Override
    public Consumer<byte[], byte[]> getConsumer(Map<String, Object> config) {
        Map<String, Object> batching = new HashMap<>(config);
        batching.putIfAbsent(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, FETCH_WAIT_MILLIS);
        batching.putIfAbsent(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, FETCH_MIN_BYTES);
        return new PacedConsumer(batching);
    }

    @Override
    public Consumer<byte[], byte[]> getRestoreConsumer(Map<String, Object> config) {
        return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    @Override
    public Consumer<byte[], byte[]> getGlobalConsumer(Map<String, Object> config) {
        return getRestoreConsumer(config);
    }

    @Override
    public Admin getAdmin(Map<String, Object> config) {
        return Admin.create(config);
    }

    @Override
    public Producer<byte[], byte[]> getProducer(Map<String, Object> config) {
        return new FlushingProducer(config);
    }

    /**
     * A producer that writes the cached entities of its stream thread before each commit. Kafka Streams has no public
     * callback for that moment, but it sends the changelog and the offsets through this producer. No transaction can
     * thus commit offsets without the changes that their records have caused.
     */
    private final class FlushingProducer extends KafkaProducer<byte[], byte[]> {

        FlushingProducer(Map<String, Object> config) {
            super(config, new ByteArraySerializer(), new ByteArraySerializer());
        }

        /** Kafka Streams begins a commit with this call, so the changelog shares a request with the other records. */
        @Override
        public void flush() {
            commitsOfThread.get().prepare();
            super.flush();
        }

        @Override
        public void commitTransaction() {
            commitsOfThread.get().prepare();
            super.commitTransaction();
        }
    }

    private final class PacedConsumer extends KafkaConsumer<byte[], byte[]> {

        PacedConsumer(Map<String, Object> config) {
            super(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        }

        @Override
        public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
            return super.poll(isIdle() && !timeout.isZero() ? IDLE_POLL : timeout);
        }

        /**
         * Returns whether the stream thread has nothing to do. It is not idle while Kafka Streams has paused partitions
         * to restore their task, because a long poll would delay the start of that task. Nor is it idle while it waits
         * for its first partitions, because a poll does not end with a rebalance, and the other trackers cannot commit
         * until this thread has joined the next one.
         */
        private boolean isIdle() {
            return commitsOfThread.get().isIdle(System.currentTimeMillis())
                    && paused().isEmpty()
                    && !assignment().isEmpty();
        }
    }
}
