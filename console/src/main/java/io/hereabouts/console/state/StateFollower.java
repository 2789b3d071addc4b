package io.hereabouts.console.state;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.ConsumerLag;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.UserHeader;
import io.hereabouts.schemas.record.UndecodableException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Reads the committed records of the Kafka topic {@code state} into a {@link StateTable}, on its own thread. Starting
 * does not wait for Kafka. An invalid record is counted and skipped. Thread-safe.
 */
final class StateFollower implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(StateFollower.class);

    private final String topic;
    private final StateTable table;
    private final Counter badRecords;
    private final TopicReader reader;
    private final TopicFollower follower;

    /**
     * Reaches zero when the Kafka topic has been read up to {@link #ends}. Replaced if the topic must be loaded again.
     */
    private volatile CountDownLatch loaded = new CountDownLatch(1);

    /**
     * The end offsets of the Kafka topic when loading began; null until they are known. Only the follower's thread uses
     * this field.
     */
    private @Nullable Map<TopicPartition, Long> ends;

    StateFollower(KafkaConnection kafka, String topic, StateTable table, MeterRegistry metrics) {
        this.topic = topic;
        this.table = table;
        this.badRecords = metrics.counter("hereabouts.console.state.bad.records");
        this.reader = TopicReader.open(TopicReader.longPolling(kafka.committedConsumer("hereabouts-console-state")));
        this.follower = new TopicFollower(reader, this::poll);
    }

    void start() {
        follower.start();
    }

    private void poll() {
        if (ends == null) {
            reader.assign(topic).seekToBeginning(reader.consumer().assignment());
            ends = reader.consumer().endOffsets(reader.consumer().assignment());
        }
        if (loaded.getCount() > 0 && reader.hasReached(ends)) {
            LOG.debug("Loaded Kafka topic {}", topic);
            loaded.countDown();
        }
        try {
            reader.poll().forEach(this::apply);
        } catch (OffsetOutOfRangeException e) {
            // The Kafka topic was truncated or recreated. No tombstones will arrive for the lost entities, so the table
            // is cleared and loaded again.
            if (loaded.getCount() == 0) {
                loaded = new CountDownLatch(1);
            }
            ends = null;
            table.clear();
            throw e;
        }
    }

    private void apply(ConsumerRecord<byte[], byte[]> record) {
        try {
            EntityId id = EntityId.of(new String(record.key(), StandardCharsets.UTF_8));
            table.apply(id, record.value(), UserHeader.read(record.headers()));
        } catch (UndecodableException | IllegalArgumentException e) {
            LOG.atLevel(badRecords.count() == 0 ? Level.WARN : Level.DEBUG)
                    .log(
                            "Skipping record {} of partition {} of Kafka topic {}: {}",
                            record.offset(),
                            record.partition(),
                            topic,
                            e.getMessage());
            badRecords.increment();
        }
    }

    /**
     * Waits until the table contains all records that were in the Kafka topic when loading began. Returns false on
     * timeout.
     */
    boolean awaitLoaded(Duration timeout) throws InterruptedException {
        return loaded.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    boolean isLoaded() {
        return loaded.getCount() == 0;
    }

    /** Returns the consumer lag in records as of the last fetch, or 0 before the first fetch. */
    long lag() {
        double lag = ConsumerLag.of(reader.consumer().metrics(), topic);
        return Double.isNaN(lag) ? 0 : (long) lag;
    }

    /** Returns the reason if the Kafka topic currently cannot be read. */
    Optional<String> outage() {
        return follower.notReady().stream().findFirst();
    }

    Optional<String> dead() {
        return follower.dead();
    }

    @Override
    public void close() {
        follower.close();
    }
}
