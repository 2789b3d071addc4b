package io.hereabouts.cluster.state;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.ConsumerLag;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.UserHeader;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import io.micrometer.core.instrument.Counter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Reads the committed records of the Kafka topic {@code state} into a {@link Table}, on its own thread. Starting does
 * not wait for Kafka. An invalid record is counted and skipped. Thread-safe.
 */
public final class StateFollower implements HealthCheck, AutoCloseable {

    /** A copy of the Kafka topic {@code state}, or of a part of it. Its methods run on the follower's thread. */
    public interface Table {

        /**
         * Applies a record.
         *
         * @param value a framed {@code EntityState}; null for a tombstone
         * @param owner the owner of the entity; null if it has none
         * @throws UndecodableException if the value is not a valid state
         */
        void apply(EntityId id, byte @Nullable [] value, @Nullable String owner) throws UndecodableException;

        /** Applies a record with its headers. Only a table that needs more than the owner overrides this method. */
        default void applyRecord(EntityId id, byte @Nullable [] value, Headers headers) throws UndecodableException {
            apply(id, value, UserHeader.read(headers));
        }

        /** Removes all entities, because the Kafka topic was truncated or recreated, and is now loaded again. */
        void clear();

        /** Returns the time of the oldest record that loading must read, in epoch milliseconds. */
        default long oldestNeeded() {
            return 0;
        }

        /** Called between two polls while the table is loaded, which is at least once a second. */
        default void maintain() {}
    }

    private static final Logger LOG = LoggerFactory.getLogger(StateFollower.class);

    private final String topic;
    private final Table table;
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

    /** Creates a follower that does not connect to Kafka before {@link #start}. */
    public StateFollower(
            KafkaConnection kafka, TopicCatalogue topics, String clientId, Table table, Counter badRecords) {
        this.topic = topics.state();
        this.table = table;
        this.badRecords = badRecords;
        this.reader = TopicReader.open(TopicReader.longPolling(kafka.committedConsumer(clientId)));
        this.follower = new TopicFollower(reader, this::poll);
    }

    public void start() {
        follower.start();
    }

    private void poll() {
        try {
            read();
        } catch (OffsetOutOfRangeException e) {
            // No tombstones will arrive for the lost entities, so the table is cleared.
            LOG.warn("Loading Kafka topic {} again, because it was truncated or recreated", topic);
            if (isLoaded()) {
                loaded = new CountDownLatch(1);
            }
            ends = null;
            table.clear();
        }
    }

    private void read() {
        if (ends == null) {
            ends = seekToOldestNeeded();
        }
        if (!isLoaded() && reader.hasReached(ends)) {
            LOG.debug("Loaded Kafka topic {}", topic);
            loaded.countDown();
        }
        if (isLoaded()) {
            table.maintain();
        }
        reader.poll().forEach(this::apply);
    }

    /** Moves the reader to where loading begins, and returns the offsets at which loading ends. */
    private Map<TopicPartition, Long> seekToOldestNeeded() {
        KafkaConsumer<byte[], byte[]> consumer = reader.assign(topic).consumer();
        reader.seekToBeginning(consumer.assignment());
        Map<TopicPartition, Long> endOffsets = consumer.endOffsets(consumer.assignment());
        long oldest = table.oldestNeeded();
        if (oldest > 0) {
            var firsts = consumer.offsetsForTimes(
                    consumer.assignment().stream().collect(Collectors.toMap(each -> each, each -> oldest)));
            endOffsets.forEach((partition, end) -> {
                var first = firsts.get(partition);
                consumer.seek(partition, first == null ? end : first.offset());
            });
        }
        return endOffsets;
    }

    private void apply(ConsumerRecord<byte[], byte[]> record) {
        try {
            EntityId id = EntityId.of(new String(record.key(), StandardCharsets.UTF_8));
            try {
                table.applyRecord(id, record.value(), record.headers());
            } catch (UnknownSchemaException e) {
                // The state that the record has replaced must not pass for the latest one.
                table.apply(id, null, null);
                throw e;
            }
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
    public boolean awaitLoaded(Duration timeout) throws InterruptedException {
        return loaded.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    public boolean isLoaded() {
        return loaded.getCount() == 0;
    }

    /** Returns the consumer lag in records as of the last fetch, or 0 before the first fetch. */
    public long lag() {
        double lag = ConsumerLag.of(reader.consumer().metrics(), topic);
        return Double.isNaN(lag) ? 0 : (long) lag;
    }

    /** Returns the reason if the Kafka topic currently cannot be read. */
    @Override
    public List<String> notReady() {
        return follower.notReady();
    }

    @Override
    public Optional<String> dead() {
        return follower.dead();
    }

    /** Returns a message if the thread that reads the latest state is stuck. */
    public Optional<String> stalled() {
        return follower.stalled();
    }

    @Override
    public void close() {
        follower.close();
    }
}
