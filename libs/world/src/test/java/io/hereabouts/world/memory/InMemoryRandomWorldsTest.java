package io.hereabouts.world.memory;

import io.hereabouts.world.RandomWorldsContract;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;

final class InMemoryRandomWorldsTest extends RandomWorldsContract {

    @Override
    protected WorldModel newWorld() {
        return new InMemoryWorld(ResolutionLimits.DEFAULT);
    }
}
