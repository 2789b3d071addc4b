package io.hereabouts.bridge.neighborhood;

import io.hereabouts.model.neighborhood.NeighborhoodId;

/** The entities of neighborhoods, as far as they have been read. */
public interface Membership {

    boolean contains(NeighborhoodId neighborhood, String entity);

    /** Returns the number of ids that {@link #of} gives for the neighborhood. */
    int count(NeighborhoodId neighborhood);

    /** Returns the ids of the neighborhood's entities. During a partition expansion, an id can occur twice. */
    Iterable<String> of(NeighborhoodId neighborhood);
}
