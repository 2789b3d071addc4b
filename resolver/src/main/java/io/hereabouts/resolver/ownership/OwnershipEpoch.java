package io.hereabouts.resolver.ownership;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The time between claiming partitions of {@code interests} and losing them, with a number that no other owner has.
 *
 * <p>The number is above the group's generation, above every epoch in {@code filters} and above the last one claimed. A
 * claim is an offset commit with the epoch as metadata. Kafka accepts it from the present owner only, and a resolver
 * whose claim fails writes nothing. So two owners never share an epoch, even if the group's generation was reset.
 *
 * <p>Each accepted commit renews a lease of one session timeout, during which nobody else can own the partitions. An
 * owner whose lease has expired may be a zombie, and is fenced. Thread-safe.
 */
public final class OwnershipEpoch {

    private static final Logger LOG = LoggerFactory.getLogger(OwnershipEpoch.class);
    private static final Pattern METADATA = Pattern.compile("epoch=(\\d{1,18})");

    private final long number;
    private final PartitionAssignment assignment;
    private final long leaseNanos;
    private final OffsetTracker offsets = new OffsetTracker();
    private volatile boolean ended;
    private volatile boolean failed;
    private volatile long renewedAt = System.nanoTime();

    /** @param lease the session timeout of the consumer group */
    public OwnershipEpoch(long number, PartitionAssignment assignment, Duration lease) {
        this.number = number;
        this.assignment = assignment;
        this.leaseNanos = lease.toNanos();
    }

    /**
     * Chooses the next epoch and seeks the consumer to the committed offsets. Nothing may be written before
     * {@link #claim}.
     *
     * @param committed the group's offsets of the assigned partitions
     * @param highestWritten the highest epoch in {@code filters}
     */
    public static OwnershipEpoch next(
            Consumer<?, ?> consumer,
            PartitionAssignment assignment,
            Map<TopicPartition, OffsetAndMetadata> committed,
            long highestWritten,
            Duration lease) {
        long number = Math.max(consumer.groupMetadata().generationId(), highestWritten + 1);
        for (OffsetAndMetadata offset : committed.values()) {
            number = Math.max(number, claimedIn(offset) + 1);
        }
        OwnershipEpoch epoch = new OwnershipEpoch(number, assignment, lease);
        Map<TopicPartition, Long> beginnings = consumer.beginningOffsets(assignment.owned());
        for (TopicPartition partition : assignment.owned()) {
            OffsetAndMetadata last = committed.get(partition);
            long next = Math.max(beginnings.getOrDefault(partition, 0L), last == null ? 0 : last.offset());
            epoch.offsets.begin(partition.partition(), next);
            consumer.seek(partition, next);
        }
        return epoch;
    }

    private static long claimedIn(@Nullable OffsetAndMetadata offset) {
        Matcher epoch = METADATA.matcher(offset == null ? "" : offset.metadata());
        return epoch.matches() ? Long.parseLong(epoch.group(1)) : 0;
    }

    /** Commits this epoch and starts its lease; throws what the commit throws if the partitions have another owner. */
    public void claim(Consumer<?, ?> consumer) {
        long sentAt = System.nanoTime();
        consumer.commitSync(checkpoint());
        renewLease(sentAt);
    }

    /** The offsets to commit: of each partition the first unfinished record, with this epoch as metadata. */
    public Map<TopicPartition, OffsetAndMetadata> checkpoint() {
        Map<Integer, Long> positions = offsets.positions();
        Map<TopicPartition, OffsetAndMetadata> checkpoint = new HashMap<>();
        for (TopicPartition partition : assignment.owned()) {
            long offset = Objects.requireNonNull(positions.get(partition.partition()));
            checkpoint.put(partition, new OffsetAndMetadata(offset, "epoch=" + number));
        }
        return checkpoint;
    }

    /**
     * Notes that Kafka has accepted a commit.
     *
     * @param sentAt nano time before the commit was sent
     */
    public void renewLease(long sentAt) {
        renewedAt = sentAt;
    }

    /** Whether nobody else can own the partitions now. */
    public boolean isHeld() {
        return isOpen() && System.nanoTime() - renewedAt <= leaseNanos;
    }

    /** As {@link #isHeld}, to be asked before each write: an expired lease fences the epoch for good. */
    public boolean mayWrite() {
        if (isOpen() && System.nanoTime() - renewedAt > leaseNanos) {
            // this process was paused, or is cut off from Kafka
            fail(new TimeoutException("fenced: Kafka has accepted no commit within the session timeout"));
        }
        return isOpen();
    }

    /** Whether it has neither ended nor failed. */
    public boolean isOpen() {
        return !ended && !failed;
    }

    /** Ends the epoch because its partitions are given up. */
    public void end() {
        ended = true;
    }

    /** Ends the epoch because a read or write has failed; the next one restores the state from Kafka. */
    public void fail(Throwable cause) {
        if (isOpen()) {
            // a timeout is an outage, which the process logs once
            LOG.atLevel(cause instanceof TimeoutException ? Level.INFO : Level.WARN)
                    .log("Ownership epoch {} has failed; restoring the state from Kafka: {}", number, cause.toString());
        }
        failed = true;
    }

    public boolean hasFailed() {
        return failed;
    }

    public long number() {
        return number;
    }

    public PartitionAssignment assignment() {
        return assignment;
    }

    public OffsetTracker offsets() {
        return offsets;
    }
}
