package io.hereabouts.connect;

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
 * The offsets of a source: where its partitions begin, and what is committed. The time of {@code --since} is the
 * metadata of each committed offset. So a new time rewinds once, and a restart with the same time goes on. For the
 * consumer's thread, but for {@link #isAssigned}.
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

    /** Whether it is a member of its group, perhaps without partitions. */
    boolean isAssigned() {
        return assigned;
    }

    /** Only pauses them: the consumer would not call this again if a request failed here. */
    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        consumer.pause(partitions);
        partitions.forEach(partition -> consumer.seek(partition, 0));
        unpositioned.addAll(partitions);
        assigned = true;
    }

    /** Moves new partitions to where they begin, and resumes them. */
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
        // the ends first: what is written between the two requests must not be skipped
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

    /** Kafka has what became of this record, and of all before it. */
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

    /** A failure costs only duplicates, and only if the source ends or loses partitions before the next commit. */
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
            // meant for a poll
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
