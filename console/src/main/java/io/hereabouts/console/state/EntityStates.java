package io.hereabouts.console.state;

import io.hereabouts.world.WorldUnavailableException;
import java.util.stream.Stream;

/** The latest state of the entities that a reader may see, in the order of their ids. Thread-safe. */
public interface EntityStates {

    int size();

    /**
     * Returns the entities whose id is greater than or equal to {@code id}, sorted by id. The stream is not a snapshot:
     * it reads each entity's current state when it reaches that entity.
     */
    Stream<StatePage.Match> from(String id) throws WorldUnavailableException, InterruptedException;
}
