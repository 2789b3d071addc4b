package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;

/**
 * A listener for the decoded records of the Kafka topic {@code filters}. The records of each partition arrive in offset
 * order.
 */
interface FilterListener {

    /**
     * Called for a record that adds or replaces a slice.
     *
     * @param count the number of entities in this slice
     * @param total the number of entities in all slices of the neighborhood
     */
    void slicePut(
            int partition,
            NeighborhoodId neighborhood,
            EpochVersion epochVersion,
            int count,
            int total,
            long worldVersion);

    void sliceDeleted(int partition, NeighborhoodId neighborhood, EpochVersion epochVersion);

    /** Called for a record that adds an interest to a partition, or writes the interest again. */
    void interestPut(int partition, Interest interest, EpochVersion epochVersion);

    void interestDeleted(int partition, Interest interest, EpochVersion epochVersion);
}
