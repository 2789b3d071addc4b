package io.hereabouts.connectors;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides at which offset a source starts reading each assigned partition, and commits the source's progress.
 *
 * <p>The time of the option {@code --since} is stored as the metadata of each committed offset. A source that is
 * started with a new time therefore seeks to that time once, and a restart with the same time continues at the
 * committed offsets. Only the consumer's thread may call the methods, except {@link #isAssigned}.
 */
final class SourceOffsets implements ConsumerRebalanceListener {

    private static final Logger LOG = LoggerFactory.getLogger(SourceOffsets.class);
    private static final Duration COMMIT_INTERVAL = Duration.ofSeconds(1);
    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(5);

    private final Consumer<byte[], byte[]> consumer;
    private final @Nullable Instant since;
    private final String metadata;
    private final Set<TopicPartition> unpositioned = new HashSet<>();
    private final Map<TopicPartition, OffsetAndMetadata> uncommitted = new HashMap<>();
    private long committedNanos = System.nanoTime();
    private boolean commitFails;
    private volatile boolean assigned;

    SourceOffsets(Consumer<byte[], byte[]> consumer, @Nullable Instant since) {
        this.consumer = consumer;
        this.since = since;
        this.metadata = since == null ? "" : "since " + since;
    }

    /** Returns whether the source has joined its consumer group, even if no partition was assigned to it. */
    boolean isAssigned() {
        return assigned;
    }

    /**
     * Pauses the new partitions until {@link #position} has found their start offsets. The offsets are not requested
     * here, because the consumer would not repeat this callback if a request failed.
     */
    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        consumer.pause(partitions);
        partitions.forEach(partition -> consumer.seek(partition, 0));
        unpositioned.addAll(partitions);
        assigned = true;
    }

    /** Seeks each newly assigned partition to its start offset, and resumes the partition. */
    void position() {
        if (unpositioned.isEmpty()) {
            return;
        }
        Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(unpositioned);
        Set<TopicPartition> fresh = new HashSet<>();
        for (TopicPartition partition : unpositioned) {
            OffsetAndMetadata offset = committed.get(partition);
            if (offset != null && (since == null || offset.metadata().equals(metadata))) {
                consumer.seek(partition, offset);
            } else {
                fresh.add(partition);
            }
        }
        Map<TopicPartition, Long> starts = since == null ? consumer.beginningOffsets(fresh) : offsetsAt(since, fresh);
        starts.forEach((partition, offset) -> {
            OffsetAndMetadata before = committed.get(partition);
            if (before != null && before.offset() < offset) {
                LOG.warn("--since {} skips {} unread records of {}", since, offset - before.offset(), partition);
            }
            consumer.seek(partition, offset);
            uncommitted.put(partition, new OffsetAndMetadata(offset, metadata));
        });
        consumer.resume(unpositioned);
        unpositioned.clear();
    }

    private Map<TopicPartition, Long> offsetsAt(Instant time, Set<TopicPartition> partitions) {
        // The end offsets are requested first, so that a record written between the two requests is not skipped.
        Map<TopicPartition, Long> offsets = new HashMap<>(consumer.endOffsets(partitions));
        long millis = Math.max(0, time.toEpochMilli());
        consumer.offsetsForTimes(partitions.stream().collect(Collectors.toMap(each -> each, each -> millis)))
                .forEach((partition, found) -> {
                    if (found != null) {
                        offsets.put(partition, found.offset());
                    }
                });
        return offsets;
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

    void commitIfDue() {
        if (System.nanoTime() - committedNanos > COMMIT_INTERVAL.toNanos()) {
            commit();
        }
    }

    /**
     * Commits the offsets of the processed records. A failure is logged and not thrown, because it loses nothing. It
     * causes duplicates only if the source stops or loses partitions before the next successful commit.
     */
    void commit() {
        committedNanos = System.nanoTime();
        if (uncommitted.isEmpty()) {
            return;
        }
        try {
            consumer.commitSync(uncommitted, COMMIT_TIMEOUT);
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

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        commit();
        onPartitionsLost(partitions);
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        uncommitted.keySet().removeAll(partitions);
        unpositioned.removeAll(partitions);
    }
}
