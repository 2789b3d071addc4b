package io.hereabouts.router;

import io.hereabouts.schemas.avro.Owner;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.OwnerEpochs;
import io.hereabouts.schemas.record.Framing;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongFunction;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.streams.errors.StreamsException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads partitions of {@code filters} from Kafka. One producer writes all Owner records, and each concurrent load uses
 * its own consumer, which belongs to no group. Consumers are pooled, because connecting a consumer takes longer than
 * reading a small partition: without the pool, taking over 12 such partitions takes 1.8 times as long. Thread-safe.
 */
final class KafkaFilterLoader implements FilterLoader, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaFilterLoader.class);
    private static final Duration ACK_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(10);
    private static final int WARM_UP_OFFSETS = 2_000;
    private static final Duration POLL = Duration.ofMillis(100);

    /**
     * The maximum time for which an unused consumer may be reused. An idle consumer is not polled, so it does not
     * notice if its broker has gone, and its next request would time out.
     */
    private static final Duration MAX_IDLE = Duration.ofSeconds(5);

    /**
     * An unused consumer in the pool.
     *
     * @param since the {@link System#nanoTime} at which the consumer was returned to the pool
     */
    private record Idle(Consumer<byte[], byte[]> consumer, long since) {}

    private final String topic;
    private final RouterConfig config;
    private final RouterMetrics metrics;
    private final Producer<byte[], byte[]> owners;
    private final Deque<Idle> idle = new ConcurrentLinkedDeque<>();
    private final AtomicInteger consumers = new AtomicInteger();
    private volatile boolean closing;

    KafkaFilterLoader(RouterConfig config, RouterMetrics metrics) {
        this.topic = config.topics().filters();
        this.config = config;
        this.metrics = metrics;
        Map<String, Object> settings = config.kafka().producer("hereabouts-router-owner");
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, ACK_TIMEOUT.toMillis());
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, (int) ACK_TIMEOUT.toMillis());
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) ACK_TIMEOUT.toMillis() / 2);
        this.owners = new KafkaProducer<>(settings);
    }

    @Override
    public long read(int partition, RecordSink sink) {
        return readFirst(Long.MAX_VALUE, new TopicPartition(topic, partition), sink);
    }

    @Override
    public long takeOver(int partition, String owner, long from, RecordSink sink) {
        long own = writeOwnerRecord(partition, owner);
        TopicPartition taken = new TopicPartition(topic, partition);
        if (own < from) {
            throw new TimeoutException("Kafka has truncated " + taken + " while it was loaded");
        }
        AtomicInteger leaderEpoch = new AtomicInteger();
        withConsumerOf(taken, consumer -> {
            consumer.seek(taken, from);
            return readUntil(own + 1, consumer, taken, record -> {
                if (record.offset() == own) {
                    leaderEpoch.set(record.leaderEpoch().orElse(0));
                }
                sink.accept(record.key(), record.value(), record.headers());
            });
        });
        return OwnerEpochs.of(leaderEpoch.get(), own);
    }

    /**
     * Reads the first records of partition 0 to warm up the JVM before the router joins its consumer group. Otherwise
     * the first real load would have to load classes, and a new router would leave its partitions unrouted for 1.35
     * times as long.
     */
    void warmUp(RecordSink sink) {
        TopicPartition first = new TopicPartition(topic, 0);
        try {
            readFirst(WARM_UP_OFFSETS, first, sink);
        } catch (KafkaException e) {
            LOG.info("Warm-up on {} failed: {}", first, e.toString());
        }
    }

    private long writeOwnerRecord(int partition, String owner) {
        byte[] value = Framing.encode(Owner.newBuilder().setOwner(owner).build());
        try {
            return owners.send(new ProducerRecord<>(topic, partition, Keys.owner(), value))
                    .get(2 * ACK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .offset();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof TimeoutException timeout) {
                throw timeout;
            }
            throw new StreamsException("Failed to write the Owner record to " + topic + "-" + partition, e.getCause());
        } catch (java.util.concurrent.TimeoutException e) {
            throw new TimeoutException("Timed out writing the Owner record to " + topic + "-" + partition, e);
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }

    /**
     * Reads a partition from its beginning, for the given number of offsets or up to its current end. Returns the
     * offset at which to continue.
     */
    private long readFirst(long offsets, TopicPartition partition, RecordSink sink) {
        return withConsumerOf(partition, consumer -> {
            consumer.seekToBeginning(List.of(partition));
            long begin = consumer.position(partition);
            long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, begin);
            return readUntil(
                    begin + Math.min(offsets, end - begin),
                    consumer,
                    partition,
                    record -> sink.accept(record.key(), record.value(), record.headers()));
        });
    }

    /**
     * Reads from the consumer's position until at least the offset {@code end} is reached. Returns the offset at which
     * to continue.
     */
    private long readUntil(
            long end,
            Consumer<byte[], byte[]> consumer,
            TopicPartition partition,
            java.util.function.Consumer<ConsumerRecord<byte[], byte[]>> each) {
        long position = consumer.position(partition);
        long progressed = System.nanoTime();
        while (position < end) {
            metrics.loadRemaining(partition, end - position);
            if (closing) {
                throw new TimeoutException("Load of " + partition + " aborted: the router is closing");
            }
            consumer.poll(POLL).forEach(each);
            long reached = consumer.position(partition);
            if (reached > position) {
                position = reached;
                progressed = System.nanoTime();
            } else if (System.nanoTime() - progressed > STALL_TIMEOUT.toNanos()) {
                throw new TimeoutException("Load of " + partition + " has stalled at offset " + position + " of " + end
                        + " for " + STALL_TIMEOUT.toSeconds() + " s");
            }
        }
        return position;
    }

    /**
     * Runs a function with a pooled consumer that is assigned to the partition. If the function throws, the consumer is
     * closed instead of being returned to the pool.
     */
    private long withConsumerOf(TopicPartition partition, ToLongFunction<Consumer<byte[], byte[]>> reading) {
        Consumer<byte[], byte[]> consumer = borrow();
        long result;
        try {
            consumer.assign(List.of(partition));
            result = reading.applyAsLong(consumer);
            // Unsubscribing discards the records that the consumer has prefetched.
            consumer.unsubscribe();
        } catch (RuntimeException | Error e) {
            discard(consumer);
            throw e;
        } finally {
            metrics.loadEnds(partition);
        }
        idle.push(new Idle(consumer, System.nanoTime()));
        if (closing) {
            closeIdle();
        }
        return result;
    }

    private Consumer<byte[], byte[]> borrow() {
        for (Idle next = idle.poll(); next != null; next = idle.poll()) {
            if (System.nanoTime() - next.since() < MAX_IDLE.toNanos()) {
                return next.consumer();
            }
            discard(next.consumer());
        }
        return consumer();
    }

    private void closeIdle() {
        for (Idle next = idle.poll(); next != null; next = idle.poll()) {
            discard(next.consumer());
        }
    }

    private static void discard(Consumer<byte[], byte[]> consumer) {
        consumer.close(CloseOptions.timeout(Duration.ZERO));
    }

    private Consumer<byte[], byte[]> consumer() {
        Map<String, Object> settings = config.kafka().consumer("hereabouts-router-load-" + consumers.incrementAndGet());
        // A fetch must not wait on the broker, because the consumer's next request queues behind it.
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 1);
        // Small batches are still in the CPU cache when they are decoded.
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 500);
        settings.put(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) STALL_TIMEOUT.toMillis());
        settings.put(ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) STALL_TIMEOUT.toMillis() / 2);
        return new KafkaConsumer<>(settings);
    }

    /** Aborts all running and future loads, so that the router can close without waiting for them. */
    void abortLoads() {
        closing = true;
    }

    @Override
    public void close() {
        abortLoads();
        closeIdle();
        owners.close(Duration.ofSeconds(5));
    }
}
