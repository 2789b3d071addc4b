package io.hereabouts.connectors.source.kafka;

import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a source's consumer to the start offset of each partition that is assigned to it, and commits the
 * {@link SourceProgress} before a partition is revoked. Only the consumer's thread may call the methods, except
 * {@link #isAssigned}.
 */
final class SourcePartitions implements ConsumerRebalanceListener {

    private static final Logger LOG = LoggerFactory.getLogger(SourcePartitions.class);

    private final Consumer<byte[], byte[]> consumer;
    private final @Nullable Instant since;
    private final SourceProgress progress;
    private final Set<TopicPartition> unpositioned = new HashSet<>();
    private volatile boolean assigned;

    SourcePartitions(Consumer<byte[], byte[]> consumer, @Nullable Instant since, SourceProgress progress) {
        this.consumer = consumer;
        this.since = since;
        this.progress = progress;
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
            if (offset != null && progress.resumesAt(offset)) {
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
            progress.startAt(partition, offset);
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

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        progress.commit();
        onPartitionsLost(partitions);
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        progress.forget(partitions);
        unpositioned.removeAll(partitions);
    }
}
