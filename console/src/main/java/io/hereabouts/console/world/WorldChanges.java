package io.hereabouts.console.world;

import io.hereabouts.resolver.world.ChangeSet;
import io.hereabouts.resolver.world.WorldUnavailableException;

/** Where the console writes to the world. Called by one thread at a time. */
public interface WorldChanges {

    /** Makes one version, and returns when the world model that the console reads has it. */
    void apply(ChangeSet changes) throws WorldUnavailableException, InterruptedException;
}
