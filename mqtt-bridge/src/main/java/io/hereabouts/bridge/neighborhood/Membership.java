package io.hereabouts.bridge.neighborhood;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** A read-only view of the entities in each neighborhood. It reflects the records read from Kafka so far. */
public interface Membership {

    boolean contains(NeighborhoodId neighborhood, String entity);

    /** Returns the number of ids that {@link #of} returns for the neighborhood. */
    int count(NeighborhoodId neighborhood);

    /** Returns the ids of the neighborhood's entities. During a partition expansion, an id can occur twice. */
    Iterable<String> of(NeighborhoodId neighborhood);

    /**
     * Returns the ids in those slices of the neighborhood whose records pass the test. The sets never change.
     *
     * @param test tests a position in the Kafka topic {@code filters}
     */
    List<Set<String>> slices(NeighborhoodId neighborhood, Predicate<SourcePosition> test);
}
