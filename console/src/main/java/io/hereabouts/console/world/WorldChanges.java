package io.hereabouts.console.world;

import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.WorldUnavailableException;

/** The port through which the console writes to the world model. The console calls it from one thread at a time. */
public interface WorldChanges {

    /**
     * Applies the changes as one new world version. Returns when that version is visible in the world model that the
     * console reads.
     */
    void apply(ChangeSet changes) throws WorldUnavailableException, InterruptedException;
}
