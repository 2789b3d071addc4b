package io.hereabouts.resolver.ownership;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The period during which a resolver owns partitions of the Kafka topic {@code interests}, identified by a number that
 * no other owner of these partitions has.
 *
 * <p>The number is at least the generation id of the consumer group, and higher than every epoch in {@code filters} and
 * the last claimed epoch. A resolver claims an epoch by committing offsets with the epoch as metadata. Kafka accepts
 * that commit only from the current owner, and a resolver whose claim fails writes nothing. Two owners therefore never
 * share an epoch, even if the group's generation id was reset.
 *
 * <p>Each accepted commit renews a lease of one session timeout, during which no other resolver can own the partitions.
 * An owner whose lease has expired may be a zombie, and writes nothing until Kafka has accepted another commit. The
 * lease also expires if one long step keeps the consumer's thread from committing, which must not cost the state.
 *
 * <p>An epoch is suspended during a rebalance, and continues with the partitions that it keeps. Thread-safe, but must
 * be created on the consumer's thread.
 */
public final class OwnershipEpoch {

    private static final Logger LOG = LoggerFactory.getLogger(OwnershipEpoch.class);
    private static final Pattern METADATA = Pattern.compile("epoch=(\\d{1,18})");

    /** The wait for the commit that renews an expired lease. After a longer outage, the state is restored from Kafka. */
    private static final Duration RENEWAL_TIMEOUT = Duration.ofSeconds(2);

    private final long number;
    private final Thread consumerThread = Thread.currentThread();
    private final long leaseNanos;
    private final OffsetTracker offsets = new OffsetTracker();
    private volatile PartitionAssignment assignment;
    private @Nullable Consumer<?, ?> claimant;
    private volatile boolean suspended;
    private volatile boolean ended;
    private volatile boolean failed;
    private volatile long renewedAt = System.nanoTime();

    /**
     * Creates an epoch that is not claimed yet.
     *
     * @param lease the session timeout of the consumer group
     */
    public OwnershipEpoch(long number, PartitionAssignment assignment, Duration lease) {
        this.number = number;
        this.assignment = assignment;
        this.leaseNanos = lease.toNanos();
    }

    /**
     * Chooses the number of the next epoch, and seeks the consumer to the committed offsets. The caller must not write
     * anything until {@link #claim} has succeeded.
     *
     * @param committed the group's committed offsets for the assigned partitions
     * @param highestWritten the highest epoch in the Kafka topic {@code filters}
     * @param lease the session timeout of the consumer group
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
        }
        epoch.seek(consumer);
        return epoch;
    }

    private static long claimedIn(@Nullable OffsetAndMetadata offset) {
        Matcher epoch = METADATA.matcher(offset == null ? "" : offset.metadata());
        return epoch.matches() ? Long.parseLong(epoch.group(1)) : 0;
    }

    /**
     * Claims this epoch with a synchronous offset commit, and starts its lease. If the partitions have another owner by
     * now, the exception of the commit is propagated.
     */
    public void claim(Consumer<?, ?> consumer) {
        long sentAt = System.nanoTime();
        consumer.commitSync(checkpoint());
        renewLease(sentAt);
        claimant = consumer;
    }

    /** Seeks the consumer, in each partition of this epoch, to the first record that has not been started. */
    public void seek(Consumer<?, ?> consumer) {
        assignment.owned().forEach(partition -> consumer.seek(partition, offsets.next(partition.partition())));
    }

    /**
     * Returns the partitions of this epoch whose committed offset still has its number. A resolver claims a partition
     * before it writes, so no other resolver has written for these partitions.
     */
    public Set<TopicPartition> claimedAmong(Map<TopicPartition, OffsetAndMetadata> committed) {
        return assignment.owned().stream()
                .filter(partition -> claimedIn(committed.get(partition)) == number)
                .collect(Collectors.toSet());
    }

    /** Forbids writes until {@link #resume} is called, because a rebalance has begun. */
    public void suspend() {
        suspended = true;
    }

    /** Allows writes again, for these partitions of the epoch. The others belong to other resolvers now. */
    public void resume(Set<TopicPartition> kept) {
        PartitionAssignment before = assignment;
        before.owned().stream()
                .filter(partition -> !kept.contains(partition))
                .forEach(partition -> offsets.abandon(partition.partition()));
        assignment = new PartitionAssignment(before.topic(), kept, before.count());
        suspended = false;
    }

    /**
     * Returns the offsets to commit, with this epoch as metadata. The offset of a partition is that of its first
     * unfinished record.
     */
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
     * Renews the lease after Kafka has accepted an offset commit.
     *
     * @param sentAt the {@link System#nanoTime} just before the commit was sent, from which the lease counts
     */
    public void renewLease(long sentAt) {
        renewedAt = sentAt;
    }

    /**
     * Returns true if the epoch is open, is not suspended, and its lease has not expired, so that no other resolver can
     * own the partitions.
     */
    public boolean isHeld() {
        return isOpen() && !suspended && System.nanoTime() - renewedAt <= leaseNanos;
    }

    /**
     * Returns true if the epoch {@linkplain #isHeld is held}. Must be called before each write. On the consumer's
     * thread, this method renews an expired lease with a synchronous commit, whose exception is propagated, or else
     * fails the epoch. Any other thread that gets false must ask again for as long as the epoch is open.
     */
    public boolean mayWrite() {
        if (isHeld()) {
            return true;
        }
        if (!isOpen() || !Thread.currentThread().equals(consumerThread)) {
            return false;
        }
        if (claimant != null) {
            long sentAt = System.nanoTime();
            claimant.commitSync(checkpoint(), RENEWAL_TIMEOUT);
            renewLease(sentAt);
        }
        if (!isHeld()) {
            // The process was paused or cannot reach Kafka, so another resolver may have taken over.
            fail(new TimeoutException("fenced: Kafka has accepted no commit within the session timeout"));
        }
        return isOpen();
    }

    /** Returns true if the epoch has neither ended nor failed. */
    public boolean isOpen() {
        return !ended && !failed;
    }

    /** Ends the epoch normally, for example because a rebalance has taken all its partitions. */
    public void end() {
        ended = true;
    }

    /**
     * Ends the epoch because a read or write has failed. The resolver then starts a new epoch, which restores the state
     * from Kafka.
     */
    public void fail(Throwable cause) {
        if (isOpen()) {
            // A timeout indicates a Kafka outage. The process warns about an outage once, elsewhere.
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
