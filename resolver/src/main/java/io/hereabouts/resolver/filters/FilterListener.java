package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;

/** Receives the records of {@code filters} in the order of each partition. */
interface FilterListener {

    /** A slice was put: {@code count} of the {@code total} entities that the neighborhood has in all partitions. */
    void slicePut(
            int partition,
            NeighborhoodId neighborhood,
            EpochVersion epochVersion,
            int count,
            int total,
            long worldVersion);

    /** A slice was removed. */
    void sliceDeleted(int partition, NeighborhoodId neighborhood, EpochVersion epochVersion);

    /** An interest was put. */
    void interestPut(int partition, Interest interest, EpochVersion epochVersion);

    /** An interest was removed. */
    void interestDeleted(int partition, Interest interest, EpochVersion epochVersion);
}
