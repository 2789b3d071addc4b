package io.hereabouts.connectors.source.kafka;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which offsets a source commits, and whether it resumes at a committed offset. Not thread-safe.
 *
 * <p>The time of the option {@code --since} is stored as the metadata of each committed offset. A source that is
 * started with a new time therefore seeks to that time once, and a restart with the same time continues at the
 * committed offsets.
 */
final class SourceProgress {

    private static final Logger LOG = LoggerFactory.getLogger(SourceProgress.class);
    private static final Duration COMMIT_INTERVAL = Duration.ofSeconds(1);

    private final String metadata;
    private final Consumer<Map<TopicPartition, OffsetAndMetadata>> committer;
    private final Map<TopicPartition, OffsetAndMetadata> uncommitted = new HashMap<>();
    private long committedNanos;
    private boolean commitFails;

    /**
     * Creates the progress of a source that has processed nothing yet.
     *
     * @param committer commits offsets synchronously, and throws a {@link KafkaException} if that fails
     */
    SourceProgress(@Nullable Instant since, Consumer<Map<TopicPartition, OffsetAndMetadata>> committer, long nowNanos) {
        this.metadata = since == null ? "" : "since " + since;
        this.committer = committer;
        this.committedNanos = nowNanos;
    }

    /** Returns whether the source continues at this offset of its consumer group, and does not seek to a new time. */
    boolean resumesAt(OffsetAndMetadata committed) {
        return metadata.isEmpty() || committed.metadata().equals(metadata);
    }

    /** Adds the offset at which a partition starts anew to the next commit, so that a restart does not seek again. */
    void startAt(TopicPartition partition, long offset) {
        uncommitted.put(partition, new OffsetAndMetadata(offset, metadata));
    }

    /**
     * Marks a record and all earlier records of its partition as processed, so that the next commit includes them. Call
     * this only after Kafka has acknowledged the resulting publications and dead letters.
     */
    void done(ConsumerRecord<byte[], byte[]> record) {
        uncommitted.put(
                new TopicPartition(record.topic(), record.partition()),
                new OffsetAndMetadata(record.offset() + 1, record.leaderEpoch(), metadata));
    }

    void commitIfDue(long nowNanos) {
        if (nowNanos - committedNanos > COMMIT_INTERVAL.toNanos()) {
            committedNanos = nowNanos;
            commit();
        }
    }

    /**
     * Commits the offsets of the processed records. A failure is logged and not thrown, because it loses nothing. It
     * causes duplicates only if the source stops or loses partitions before the next successful commit.
     */
    void commit() {
        if (uncommitted.isEmpty()) {
            return;
        }
        try {
            committer.accept(Map.copyOf(uncommitted));
            uncommitted.clear();
            commitFails = false;
        } catch (WakeupException e) {
            // The wakeup was meant to end a poll, not this commit.
            commit();
        } catch (KafkaException e) {
            if (!commitFails) {
                LOG.warn("Failed to commit offsets, so a restart would publish duplicates; retrying: {}", e.toString());
            }
            commitFails = true;
        }
    }

    /** Drops the uncommitted offsets of partitions that may belong to another source now. */
    void forget(Collection<TopicPartition> partitions) {
        uncommitted.keySet().removeAll(partitions);
    }
}
