package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * What {@code filters} holds, as read record by record in the order of each partition.
 *
 * <p>A zombie may have written a record late, behind those of its successor. Such a record has an older epoch version
 * but a higher offset: readers that follow the topic ignore it, but readers that come after a compaction find nothing
 * else. Its entry is <em>unreliable</em>: nobody may rely on it, and it has to be written again or removed.
 *
 * <p>For one thread.
 */
final class FilterInventory implements FilterListener {

    private final Predicate<NeighborhoodId> owned;
    private final Map<EntryKey<NeighborhoodId>, SliceEntry> slices = new HashMap<>();
    private final Map<EntryKey<Interest>, InterestEntry> interests = new HashMap<>();
    private long highestEpoch;

    /** @param owned which neighborhoods to keep; of all others only the epochs are noted */
    FilterInventory(Predicate<NeighborhoodId> owned) {
        this.owned = owned;
    }

    @Override
    public void slicePut(
            int partition,
            NeighborhoodId neighborhood,
            EpochVersion epochVersion,
            int count,
            int total,
            long worldVersion) {
        slice(partition, neighborhood, new SliceEntry(epochVersion, true, true, count, total, worldVersion));
    }

    @Override
    public void sliceDeleted(int partition, NeighborhoodId neighborhood, EpochVersion epochVersion) {
        slice(partition, neighborhood, new SliceEntry(epochVersion, false, true, 0, 0, 0));
    }

    @Override
    public void interestPut(int partition, Interest interest, EpochVersion epochVersion) {
        interest(partition, interest, new InterestEntry(epochVersion, true, true));
    }

    @Override
    public void interestDeleted(int partition, Interest interest, EpochVersion epochVersion) {
        interest(partition, interest, new InterestEntry(epochVersion, false, true));
    }

    /** The highest epoch of any record, owned or not; 0 if there is none. */
    long highestEpoch() {
        return highestEpoch;
    }

    void forEachSlice(BiConsumer<EntryKey<NeighborhoodId>, SliceEntry> each) {
        slices.forEach((key, entry) -> {
            if (entry.present) {
                each.accept(key, entry);
            }
        });
    }

    void forEachInterest(BiConsumer<EntryKey<Interest>, InterestEntry> each) {
        interests.forEach((key, entry) -> {
            if (entry.present) {
                each.accept(key, entry);
            }
        });
    }

    private void slice(int partition, NeighborhoodId neighborhood, SliceEntry entry) {
        highestEpoch = Math.max(highestEpoch, entry.epochVersion.epoch());
        if (owned.test(neighborhood)) {
            slices.merge(
                    new EntryKey<>(partition, neighborhood),
                    entry,
                    (old, late) -> late.epochVersion.compareTo(old.epochVersion) >= 0
                            ? late
                            : new SliceEntry(old.epochVersion, true, false, old.count, old.total, old.worldVersion));
        }
    }

    private void interest(int partition, Interest interest, InterestEntry entry) {
        highestEpoch = Math.max(highestEpoch, entry.epochVersion.epoch());
        if (owned.test(interest.neighborhood())) {
            interests.merge(
                    new EntryKey<>(partition, interest),
                    entry,
                    (old, late) -> late.epochVersion.compareTo(old.epochVersion) >= 0
                            ? late
                            : new InterestEntry(old.epochVersion, true, false));
        }
    }

    record EntryKey<T>(int partition, T id) {}

    record SliceEntry(
            EpochVersion epochVersion, boolean present, boolean reliable, int count, int total, long worldVersion) {}

    record InterestEntry(EpochVersion epochVersion, boolean present, boolean reliable) {}
}
