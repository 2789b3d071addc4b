package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;

/** Is told what {@code filters} holds, record by record in the order of each partition. */
interface FilterListener {

    /** A slice was put: {@code count} of the {@code total} entities that the neighborhood has in all partitions. */
    void slicePut(
            int partition, NeighborhoodId neighborhood, EpochVersion stamp, int count, int total, long worldVersion);

    /** A slice was removed. */
    void sliceGone(int partition, NeighborhoodId neighborhood, EpochVersion stamp);

    /** An interest was put. */
    void interestPut(int partition, Interest interest, EpochVersion stamp);

    /** An interest was removed. */
    void interestGone(int partition, Interest interest, EpochVersion stamp);
}
