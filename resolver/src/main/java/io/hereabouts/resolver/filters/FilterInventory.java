package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.resolver.ownership.PartitionAssignment;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BinaryOperator;

/**
 * A summary of the slices and interests in the Kafka topic {@code filters}, which a resolver builds by reading the
 * topic when it takes over partitions.
 *
 * <p>A zombie may have written a record after the records of its successor. Such a record has an older epoch version
 * but a higher offset. Readers that follow the topic ignore it, but a reader that starts after log compaction sees only
 * that record. The entry of such a key is marked as <em>unreliable</em>, and must be written again or removed.
 *
 * <p>A deleted key takes no memory. Instead, a key without an entry counts as deleted at the start of the highest epoch
 * in which its {@link Writer} has deleted any key. Only a zombie writes an older epoch after that. Not thread-safe.
 */
final class FilterInventory implements FilterListener {

    /** The partitions of {@code filters} and {@code interests} whose records one resolver at a time writes in order. */
    private record Writer(int filtersPartition, int interestsPartition) {}

    private final PartitionAssignment assignment;
    private final Map<Writer, EpochVersion> deletions = new HashMap<>();
    private final Map<EntryKey<NeighborhoodId>, SliceEntry> slices = new HashMap<>();
    private final Map<EntryKey<Interest>, InterestEntry> interests = new HashMap<>();
    private long highestEpoch;

    /**
     * Creates an empty inventory.
     *
     * @param assignment selects the neighborhoods to keep; the records of other neighborhoods only count for
     *     {@link #highestEpoch}
     */
    FilterInventory(PartitionAssignment assignment) {
        this.assignment = assignment;
    }

    @Override
    public void slicePut(
            int partition,
            NeighborhoodId neighborhood,
            EpochVersion epochVersion,
            int count,
            int total,
            long worldVersion) {
        if (admit(neighborhood, epochVersion)) {
            slices.compute(new EntryKey<>(partition, neighborhood), (key, old) -> {
                EpochVersion last = old == null ? deletedAt(partition, neighborhood) : old.epochVersion;
                boolean reliable = epochVersion.compareTo(last) >= 0;
                return reliable || old == null
                        ? new SliceEntry(reliable ? epochVersion : last, reliable, count, total, worldVersion)
                        : old.unreliable();
            });
        }
    }

    @Override
    public void sliceDeleted(int partition, NeighborhoodId neighborhood, EpochVersion epochVersion) {
        if (admit(neighborhood, epochVersion)) {
            noteDeletion(partition, neighborhood, epochVersion);
            slices.computeIfPresent(
                    new EntryKey<>(partition, neighborhood),
                    (key, old) -> epochVersion.compareTo(old.epochVersion) >= 0 ? null : old.unreliable());
        }
    }

    @Override
    public void interestPut(int partition, Interest interest, EpochVersion epochVersion) {
        if (admit(interest.neighborhood(), epochVersion)) {
            interests.compute(new EntryKey<>(partition, interest), (key, old) -> {
                EpochVersion last = old == null ? deletedAt(partition, interest.neighborhood()) : old.epochVersion;
                boolean reliable = epochVersion.compareTo(last) >= 0;
                return new InterestEntry(reliable ? epochVersion : last, reliable);
            });
        }
    }

    @Override
    public void interestDeleted(int partition, Interest interest, EpochVersion epochVersion) {
        if (admit(interest.neighborhood(), epochVersion)) {
            noteDeletion(partition, interest.neighborhood(), epochVersion);
            interests.computeIfPresent(
                    new EntryKey<>(partition, interest),
                    (key, old) -> epochVersion.compareTo(old.epochVersion) >= 0
                            ? null
                            : new InterestEntry(old.epochVersion, /* reliable= */ false));
        }
    }

    /**
     * Returns the highest ownership epoch of all records read, including those of other resolvers, or 0 if there are
     * none.
     */
    long highestEpoch() {
        return highestEpoch;
    }

    void forEachSlice(BiConsumer<EntryKey<NeighborhoodId>, SliceEntry> each) {
        slices.forEach(each);
    }

    void forEachInterest(BiConsumer<EntryKey<Interest>, InterestEntry> each) {
        interests.forEach(each);
    }

    /** Notes the epoch of a record, and returns whether this resolver owns the record's neighborhood. */
    private boolean admit(NeighborhoodId neighborhood, EpochVersion epochVersion) {
        highestEpoch = Math.max(highestEpoch, epochVersion.epoch());
        return assignment.owns(neighborhood);
    }

    private void noteDeletion(int partition, NeighborhoodId neighborhood, EpochVersion epochVersion) {
        deletions.merge(
                new Writer(partition, assignment.partitionOf(neighborhood)),
                new EpochVersion(epochVersion.epoch(), 0),
                BinaryOperator.maxBy(Comparator.naturalOrder()));
    }

    private EpochVersion deletedAt(int partition, NeighborhoodId neighborhood) {
        return deletions.getOrDefault(new Writer(partition, assignment.partitionOf(neighborhood)), EpochVersion.NONE);
    }

    record EntryKey<T>(int partition, T id) {}

    record SliceEntry(EpochVersion epochVersion, boolean reliable, int count, int total, long worldVersion) {

        SliceEntry unreliable() {
            return new SliceEntry(epochVersion, /* reliable= */ false, count, total, worldVersion);
        }
    }

    record InterestEntry(EpochVersion epochVersion, boolean reliable) {}
}
