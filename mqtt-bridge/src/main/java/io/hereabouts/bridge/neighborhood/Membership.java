package io.hereabouts.bridge.neighborhood;

import io.hereabouts.model.neighborhood.NeighborhoodId;

/** The entities of neighborhoods, as far as they have been read. */
public interface Membership {

    boolean contains(NeighborhoodId neighborhood, String entity);

    /** How many there are. */
    int count(NeighborhoodId neighborhood);

    /** The entities, some perhaps twice. */
    Iterable<String> of(NeighborhoodId neighborhood);
}
