package io.hereabouts.bridge.neighborhood;

import io.hereabouts.model.neighborhood.NeighborhoodId;

/** A read-only view of the entities in each neighborhood. It reflects the records read from Kafka so far. */
public interface Membership {

    boolean contains(NeighborhoodId neighborhood, String entity);

    /** Returns the number of ids that {@link #of} returns for the neighborhood. */
    int count(NeighborhoodId neighborhood);

    /** Returns the ids of the neighborhood's entities. During a partition expansion, an id can occur twice. */
    Iterable<String> of(NeighborhoodId neighborhood);
}
