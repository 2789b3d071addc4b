package io.hereabouts.router;

import io.hereabouts.runtime.truncation.LossReporter;
import io.hereabouts.runtime.truncation.Truncation;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Kafka consumer that skips to the oldest available publication if retention has deleted unread publications, and
 * reports how many were lost. After a log truncation, it goes back to the offset at which the new records begin.
 * Confined to one stream thread.
 *
 * <p>The offset reset policy of Kafka Streams is not used, because it would not count the loss. It would also leave the
 * committed offset unchanged until the next publication arrives, and edges wait for that offset as their routing
 * watermark.
 */
class SkippingConsumer extends KafkaConsumer<byte[], byte[]> {

    private static final Logger LOG = LoggerFactory.getLogger(SkippingConsumer.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final String publications;
    private final LongConsumer lost;
    private final LossReporter reporter;

    /** The partitions from which this consumer has returned records. */
    private final Set<TopicPartition> consumed = new HashSet<>();

    /**
     * Creates the consumer.
     *
     * @param publications the only Kafka topic in which deleted records are skipped. For any other Kafka topic,
     *     {@link #poll} throws the {@link OffsetOutOfRangeException}.
     * @param lost receives the number of skipped publications
     */
    SkippingConsumer(Map<String, Object> config, String publications, LongConsumer lost, LossReporter reporter) {
        super(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        this.publications = publications;
        this.lost = lost;
        this.reporter = reporter;
    }

    @Override
    public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
        try {
            ConsumerRecords<byte[], byte[]> records = super.poll(timeout);
            consumed.addAll(records.partitions());
            records.records(publications).forEach(LeaderEpochHeader::addTo);
            return records;
        } catch (LogTruncationException truncated) {
            return rewind(truncated);
        } catch (OffsetOutOfRangeException gap) {
            if (!gap.partitions().stream()
                    .allMatch(partition -> partition.topic().equals(publications))) {
                throw gap;
            }
            return skip(gap.offsetOutOfRangePartitions());
        }
    }

    /**
     * Closes the consumer, and always leaves the consumer group. Kafka Streams would keep a dead stream thread in the
     * group, so its partitions would not be routed until the session timeout elapsed.
     */
    @Override
    public void close(CloseOptions options) {
        super.close(options.withGroupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
    }

    private ConsumerRecords<byte[], byte[]> rewind(LogTruncationException truncated) {
        reporter.truncated(Truncation.of(truncated));
        if (truncated.partitions().stream()
                .anyMatch(each -> !each.topic().equals(publications) && consumed.contains(each))) {
            // The router must stop, because its index contains filters that Kafka no longer has.
            throw truncated;
        }
        Map<TopicPartition, OffsetAndMetadata> offsets = truncated.divergentOffsets();
        if (offsets.isEmpty()) {
            return skip(truncated.offsetOutOfRangePartitions());
        }
        offsets.forEach(this::seek);
        // If this commit fails, the next owner of a partition finds the truncation again.
        commitAsync(offsets, (committed, failure) -> {});
        // Kafka Streams pauses the partitions of a task that is still loading, and accepts no offsets for them.
        Map<TopicPartition, OffsetAndMetadata> ofRunningTasks = new HashMap<>(offsets);
        ofRunningTasks.keySet().removeAll(paused());
        return new ConsumerRecords<>(Map.of(), ofRunningTasks);
    }

    private ConsumerRecords<byte[], byte[]> skip(Map<TopicPartition, Long> positions) {
        Map<TopicPartition, OffsetAndMetadata> oldest = new HashMap<>();
        try {
            beginningOffsets(positions.keySet(), TIMEOUT)
                    .forEach((partition, offset) -> oldest.put(partition, new OffsetAndMetadata(offset)));
            // Kafka Streams would not commit the offset of a partition in which its task has processed nothing.
            commitSync(oldest, TIMEOUT);
        } catch (RebalanceInProgressException | CommitFailedException | TimeoutException e) {
            LOG.debug(
                    "Failed to commit the offsets after deleted publications; the next poll retries: {}", e.toString());
            return ConsumerRecords.empty();
        }
        oldest.forEach((partition, to) -> {
            long from = positions.getOrDefault(partition, to.offset());
            long deleted = Math.max(0, to.offset() - from);
            LOG.error(
                    "{}: offset {} no longer exists: {} publications were deleted before they were"
                            + " routed; continuing at {}",
                    partition,
                    from,
                    deleted,
                    to.offset());
            lost.accept(deleted);
            seek(partition, to);
        });
        reporter.deletedBeforeRouting();
        // Without the new offsets in the result, Kafka Streams would commit the old position again.
        return new ConsumerRecords<>(Map.of(), oldest);
    }
}
