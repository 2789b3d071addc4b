package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.world.filter.SpatialFilter;

/** A record that is to be written to one partition of the Kafka topic {@code filters}. */
sealed interface Write {

    int partition();

    /** Returns the epoch version, which orders this write among all writes with the same key. */
    EpochVersion epochVersion();

    /** A write that adds or replaces one slice of a neighborhood. */
    record PutSlice(
            NeighborhoodId neighborhood, EpochVersion epochVersion, SpatialFilter filter, SpatialFilter.Slice slice)
            implements Write {
        @Override
        public int partition() {
            return slice.partition();
        }
    }

    /** A tombstone for a neighborhood's slice in one partition. */
    record DropSlice(int partition, NeighborhoodId neighborhood, EpochVersion epochVersion) implements Write {}

    /**
     * A write that adds an interest to one partition, or writes an existing interest again.
     *
     * @param requestId the id of the request that caused the write, or 0 if no request did
     */
    record PutInterest(int partition, Interest interest, EpochVersion epochVersion, long requestId) implements Write {}

    /** A tombstone for an interest in one partition. */
    record DropInterest(int partition, Interest interest, EpochVersion epochVersion) implements Write {}
}
