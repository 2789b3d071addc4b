package io.hereabouts.resolver.filters;

import io.hereabouts.resolver.filters.StateRestorer.Restored;
import io.hereabouts.resolver.ownership.OwnershipEpoch;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * The partitions of {@code interests} whose state a resolver has in memory. Partitions that the resolver has gained in
 * one rebalance share an {@link OwnershipEpoch}, which lasts through later rebalances for as long as one of them stays.
 * All epochs write through one producer, so they must all end if one fails.
 *
 * <p>Only {@link #isHeld} and {@link #notReady} may be called by other threads than the consumer's.
 */
public final class OwnedPartitions {

    /** Each epoch follows {@code filters} itself. Instead of adding one more, a resolver restores all its state. */
    private static final int MAX_EPOCHS = 4;

    private final List<Restored> epochs = new CopyOnWriteArrayList<>();
    private final FilterMetrics metrics;

    public OwnedPartitions(FilterMetrics metrics) {
        this.metrics = metrics;
    }

    public void add(Restored restored) {
        epochs.add(restored);
    }

    public boolean isEmpty() {
        return epochs.isEmpty();
    }

    public boolean hasFailed() {
        return ownerships().anyMatch(OwnershipEpoch::hasFailed);
    }

    /** Returns whether this resolver owns the partition, and no other resolver can own it at the moment. */
    public boolean isHeld(int partition) {
        return ownerships().anyMatch(epoch -> epoch.assignment().owns(partition) && epoch.isHeld());
    }

    /** Stops all decisions for a rebalance, until {@link #retain} is called. */
    public void suspend() {
        epochs.forEach(each -> each.processor().suspend());
    }

    /**
     * Continues with the partitions that are still assigned, and seeks the consumer to their next records. A partition
     * is given up if another resolver has claimed it in between, which is possible if this one has missed a rebalance.
     *
     * @return the assigned partitions whose state has to be restored
     */
    public Set<TopicPartition> retain(Consumer<?, ?> consumer) {
        Set<TopicPartition> missing = new HashSet<>(consumer.assignment());
        Map<TopicPartition, OffsetAndMetadata> committed = isEmpty() ? Map.of() : consumer.committed(missing);
        for (Restored each : List.copyOf(epochs)) {
            Set<TopicPartition> kept = each.epoch().claimedAmong(committed);
            if (kept.isEmpty()) {
                epochs.remove(each);
                each.end();
            } else {
                each.processor().resume(kept);
                each.epoch().seek(consumer);
                missing.removeAll(kept);
            }
        }
        if (epochs.size() >= MAX_EPOCHS && !missing.isEmpty()) {
            end();
            return Set.copyOf(consumer.assignment());
        }
        updateGauges();
        return missing;
    }

    /** Processes the records of one poll, and runs the timers. Must be called several times a second. */
    public void process(ConsumerRecords<byte[], byte[]> records) throws InterruptedException {
        for (Restored each : epochs) {
            each.processor()
                    .process(each.epoch().assignment().owned().stream()
                            .flatMap(partition -> records.records(partition).stream())
                            .toList());
            each.processor().tick();
        }
        updateGauges();
    }

    private void updateGauges() {
        metrics.neighborhoods(
                epochs.stream()
                        .mapToInt(each -> each.processor().neighborhoods())
                        .sum(),
                epochs.stream()
                        .mapToInt(each -> each.processor().waitingRefreshes())
                        .sum());
    }

    /**
     * Waits until the changes up to the given world version have been applied to all neighborhoods.
     *
     * @return false if the timeout elapsed for one epoch
     */
    public boolean awaitApplied(long worldVersion, Duration atMost) throws InterruptedException {
        for (Restored each : epochs) {
            if (!each.processor().awaitApplied(worldVersion, atMost)) {
                return false;
            }
        }
        return true;
    }

    /** Returns the number of records that have been started and have not finished. */
    public int unfinished() {
        return ownerships().mapToInt(epoch -> epoch.offsets().unfinished()).sum();
    }

    /** Returns the offsets to commit; see {@link OwnershipEpoch#checkpoint}. */
    public Map<TopicPartition, OffsetAndMetadata> checkpoint() {
        Map<TopicPartition, OffsetAndMetadata> checkpoint = new HashMap<>();
        ownerships().forEach(epoch -> checkpoint.putAll(epoch.checkpoint()));
        return checkpoint;
    }

    /** Renews all leases, because a commit of any partition proves that this resolver is still in its group. */
    public void renewLeases(long sentAt) {
        ownerships().forEach(epoch -> epoch.renewLease(sentAt));
    }

    /** Returns the reasons why a thread that follows {@code filters} is not working. */
    public List<String> notReady() {
        return epochs.stream()
                .map(Restored::filters)
                .flatMap(filters -> Stream.concat(filters.dead().stream(), filters.notReady().stream()))
                .distinct()
                .toList();
    }

    /** Ends all epochs, and drops their state. */
    public void end() {
        List<Restored> ended = List.copyOf(epochs);
        epochs.clear();
        ended.forEach(each -> each.processor().end());
        ended.forEach(Restored::end);
    }

    private Stream<OwnershipEpoch> ownerships() {
        return epochs.stream().map(Restored::epoch);
    }
}
