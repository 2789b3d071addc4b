package io.hereabouts.resolver.filters;

import io.hereabouts.resolver.ownership.OwnershipEpoch;
import io.hereabouts.resolver.ownership.PartitionAssignment;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The procedure that starts an {@link OwnershipEpoch} for gained partitions, or after a failure. It reads the Kafka
 * topic {@code filters} and the assigned partitions of {@code interests}, claims the epoch, and only then writes the
 * records that reconcile the two topics. Must be used on the consumer's thread.
 */
public final class StateRestorer {

    /**
     * A claimed ownership epoch, with the components that run until it ends.
     *
     * @param filters the thread that follows the Kafka topic {@code filters} to detect writes of zombies
     */
    public record Restored(OwnershipEpoch epoch, InterestProcessor processor, TopicFollower filters) {

        /** Ends the epoch. After this method returns, no further decisions of the epoch are passed to the producer. */
        public void end() {
            processor.end();
            filters.close();
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(StateRestorer.class);

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final Duration linger;
    private final FilterWriter writer;
    private final ResolutionExecutor resolutions;
    private final FilterMetrics metrics;
    private final ThreadWatchdog watchdog;

    /**
     * Creates a restorer, which can be used for any number of epochs.
     *
     * @param linger how long the slices of a neighborhood stay in Kafka after its last interest is withdrawn
     */
    public StateRestorer(
            KafkaConnection kafka,
            TopicCatalogue topics,
            Duration linger,
            FilterWriter writer,
            ResolutionExecutor resolutions,
            FilterMetrics metrics,
            ThreadWatchdog watchdog) {
        this.watchdog = watchdog;
        this.kafka = kafka;
        this.topics = topics;
        this.linger = linger;
        this.writer = writer;
        this.resolutions = resolutions;
        this.metrics = metrics;
    }

    /**
     * Restores the state of the assigned partitions, claims a new epoch, and seeks the consumer to the committed
     * offsets.
     *
     * @param lease the session timeout of the consumer
     * @param cancelled polled while the Kafka topics are read; returns true to abort the restore
     * @return the new epoch, or null if the restore was canceled
     */
    public @Nullable Restored restore(
            KafkaConsumer<?, ?> consumer, PartitionAssignment assignment, Duration lease, BooleanSupplier cancelled) {
        long begin = System.nanoTime();
        Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(assignment.owned());
        FilterInventory inventory = new FilterInventory(assignment);
        RestoredInterests interests = new RestoredInterests();
        TopicReader filters = TopicReader.openUnfiltered(
                TopicReader.longPolling(kafka.consumer("hereabouts-resolver-filters-follower")));
        Restored restored = null;
        try {
            if (!filters.assign(filterPartitions(filters)).readToEnd(record -> read(record, inventory), cancelled)
                    || !readInterests(assignment, interests, cancelled)) {
                filters.close();
                return null;
            }
            OwnershipEpoch epoch =
                    OwnershipEpoch.next(consumer, assignment, committed, inventory.highestEpoch(), lease);
            FilterRegistry registry = new FilterRegistry(
                    inventory,
                    epoch.number(),
                    topics.partitions(),
                    linger.toMillis(),
                    resolutions.refreshThreads(),
                    descriptor -> {
                        // One step of the registry may parse all stored descriptors, which must not count as stuck.
                        watchdog.progress();
                        return ResolutionExecutor.footprint(descriptor);
                    });
            InterestProcessor processor =
                    new InterestProcessor(registry, interests, epoch, writer, resolutions, metrics);
            restored = new Restored(epoch, processor, follower(filters, record -> read(record, processor), epoch));
            // The world version is read before the ownership epoch is claimed. A locked or unreachable database can
            // block for so long that a claimed epoch would expire in the meantime.
            long worldVersion = resolutions.worldVersion();
            epoch.claim(consumer);
            restored.filters().start();
            processor.reconcile(worldVersion);
            WorldChangeFollower.start(resolutions.world(), processor, epoch, watchdog);
            metrics.takeover();
            LOG.info(
                    "Restored {} of {} partitions of {} in {} ms: epoch {}, {} neighborhoods",
                    assignment.owned().size(),
                    assignment.count(),
                    assignment.topic(),
                    (System.nanoTime() - begin) / 1_000_000,
                    epoch.number(),
                    processor.neighborhoods());
            return restored;
        } catch (RuntimeException | Error e) {
            if (restored == null) {
                filters.close();
            } else {
                restored.end();
            }
            throw e;
        }
    }

    /**
     * Returns a follower of {@code filters} that is not started yet. Any failure of the follower fails the epoch,
     * because the follower may have missed a record of a zombie.
     */
    static TopicFollower follower(
            TopicReader reader, Consumer<ConsumerRecord<byte[], byte[]>> onRecord, OwnershipEpoch epoch) {
        return new TopicFollower(reader, new TopicFollower.Task() {
            @Override
            public void poll() {
                reader.poll().forEach(onRecord);
            }

            @Override
            public void onError(RuntimeException error) {
                epoch.fail(error);
            }

            @Override
            public void onStop(@Nullable Throwable cause) {
                if (cause != null) {
                    epoch.fail(cause);
                }
            }
        });
    }

    private boolean readInterests(PartitionAssignment assignment, RestoredInterests into, BooleanSupplier cancelled) {
        try (TopicReader reader = TopicReader.open(kafka.consumer("hereabouts-resolver-restore"))) {
            return reader.assign(assignment.owned()).readToEnd(into::read, cancelled);
        }
    }

    /**
     * Returns the partitions of {@code filters}. Throws if their number is not the configured one, because slices would
     * then be written to partitions in which routers do not look for those entities.
     */
    private List<TopicPartition> filterPartitions(TopicReader reader) {
        List<TopicPartition> found = reader.partitionsOf(topics.filters());
        if (found.size() != topics.partitions()) {
            throw new KafkaException(
                    topics.filters() + " has " + found.size() + " partitions, expected " + topics.partitions());
        }
        return found;
    }

    private void read(ConsumerRecord<byte[], byte[]> record, FilterListener reader) {
        try {
            FilterRecords.read(record, reader);
        } catch (UnknownSchemaException e) {
            throw e.stop(record);
        } catch (UndecodableException e) {
            metrics.dropped("undecodable_filter");
            LOG.warn(
                    "Skipping undecodable offset {} of partition {} of {}: {}",
                    record.offset(),
                    record.partition(),
                    record.topic(),
                    e.getMessage());
        }
    }
}
