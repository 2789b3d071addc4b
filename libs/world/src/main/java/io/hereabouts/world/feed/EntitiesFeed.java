package io.hereabouts.world.feed;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.kafka.PropertiesHeader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.EntityRecords;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A thread that keeps an in-memory world model in sync with the Kafka topic {@code entities}. At the start, it applies
 * the whole topic as one change set. After that, it applies each change set as {@link WorldWriter} wrote it. Two
 * resolvers at the same world version therefore have the same entities.
 *
 * <p>A record that belongs to no change set is counted and skipped. A failure of Kafka during the initial load
 * restarts the load.
 */
public final class EntitiesFeed implements AutoCloseable, HealthCheck {

    private final InMemoryWorld world;
    private final List<TopicPartition> partitions;
    private final TopicReader reader;
    private final TopicFollower follower;
    private final ChangeSetReader changeSets;

    private final CountDownLatch loadedOrStopped = new CountDownLatch(1);
    private volatile boolean stopped;
    /**
     * The position, as a sum of offsets over all partitions, up to which all change sets are applied. Guarded by
     * {@code this}.
     */
    private long applied;

    private EntitiesFeed(KafkaConnection kafka, TopicCatalogue topics, InMemoryWorld world, MeterRegistry meters) {
        this.world = world;

        Counter undecodable = meters.counter("hereabouts.resolver.dropped", "reason", "undecodable_entity");
        Map<String, Object> settings = TopicReader.longPolling(kafka.committedConsumer("hereabouts-entities"));
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 20_000);
        this.reader = TopicReader.openUnfiltered(settings);
        try {
            // Kafka supplies the partitions, so that reading works whatever topics.partitions is.
            this.partitions = reader.partitionsOf(topics.entities());
        } catch (KafkaException e) {
            reader.close();
            throw e;
        }
        reader.assign(partitions);
        this.changeSets = new ChangeSetReader(kafka, reader, partitions, undecodable::increment);
        this.follower = new TopicFollower(reader, new FeedTask());
    }

    /**
     * Starts to load the world model from Kafka, and returns without waiting for the entities. No other code may change
     * the world model afterward.
     *
     * @throws KafkaException if the Kafka topic does not exist, or Kafka does not answer
     */
    public static EntitiesFeed start(
            KafkaConnection kafka, TopicCatalogue topics, InMemoryWorld world, MeterRegistry meters) {
        EntitiesFeed feed = new EntitiesFeed(kafka, topics, world, meters);
        feed.follower.start();
        return feed;
    }

    /** Returns the partitions that the Kafka topic {@code entities} has according to the settings. */
    static List<TopicPartition> partitions(TopicCatalogue topics) {
        return IntStream.range(0, topics.entityPartitions())
                .mapToObj(partition -> new TopicPartition(topics.entities(), partition))
                .toList();
    }

    /**
     * Returns the sum of the end offsets. The sum increases with each record, and is at least the version of a world
     * model that has read the topic up to these offsets.
     */
    static long version(Map<TopicPartition, Long> ends) {
        return ends.values().stream().mapToLong(Long::longValue).sum();
    }

    /**
     * Waits until the initial load of the Kafka topic {@code entities} is complete.
     *
     * @return false if the timeout elapsed first, or if the feed has stopped
     */
    public boolean awaitReady(Duration atMost) throws InterruptedException {
        return loadedOrStopped.await(atMost.toMillis(), TimeUnit.MILLISECONDS) && !stopped;
    }

    /**
     * Asks Kafka for a position after all change sets that are committed by now, to be passed to {@link #awaitApplied}.
     * Thread-safe.
     *
     * @throws KafkaException if Kafka does not answer
     */
    public long committedEnd() {
        return stopped ? 0 : version(changeSets.committedEnds());
    }

    /**
     * Waits until all change sets before a position have been applied to the world model. Thread-safe.
     *
     * @param position a result of {@link #committedEnd}
     * @return false if the timeout elapsed first
     */
    public synchronized boolean awaitApplied(long position, Duration atMost) throws InterruptedException {
        long deadline = System.nanoTime() + atMost.toNanos();
        while (applied < position && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        return applied >= position;
    }

    public long worldVersion() {
        return world.version();
    }

    /**
     * Advances the position for which {@link #awaitApplied} waits. While change sets are buffered, the consumer is
     * ahead of the world model, so the world version is used instead of the consumer's offsets. That is safe because a
     * version is higher than the offsets of all earlier change sets.
     */
    private void reportProgress() {
        long offsets = changeSets.isBuffering()
                ? world.version()
                : partitions.stream().mapToLong(reader.consumer()::position).sum();
        synchronized (this) {
            applied = Math.max(applied, offsets);
            notifyAll();
        }
    }

    @Override
    public Optional<String> dead() {
        return follower.dead();
    }

    @Override
    public List<String> notReady() {
        return loadedOrStopped.getCount() == 0 ? follower.notReady() : List.of("loading the entities from Kafka");
    }

    private final class FeedTask implements TopicFollower.Task {

        @Override
        public void poll() {
            if (loadedOrStopped.getCount() > 0) {
                ChangeSet.Builder all = ChangeSet.builderForEmptyWorld();
                long version = changeSets.load(change -> change.accept(all));
                apply(all.build(), version);
                loadedOrStopped.countDown();
            } else {
                changeSets.follow(next -> apply(next.changes(), next.version()));
            }
            reportProgress();
        }

        private void apply(ChangeSet changes, long version) {
            // This comes first, so that nobody sees the version and takes it for complete.
            if (changeSets.hasSkippedEntities()) {
                world.noteSkippedEntity();
            }
            world.apply(changes, version);
        }

        @Override
        public void onStop(@Nullable Throwable cause) {
            stopped = true;
            loadedOrStopped.countDown();
            changeSets.close();
        }
    }

    /** Decodes a record that has a key and a value. */
    static PhysicalEntity entity(ConsumerRecord<byte[], byte[]> record) throws UndecodableException {
        String id = new String(record.key(), StandardCharsets.UTF_8);
        return EntityRecords.fromRecord(id, Framing.decode(record.value(), Entity.class))
                .with(PropertiesHeader.of(record.headers()));
    }

    @Override
    public void close() {
        follower.close();
    }
}
