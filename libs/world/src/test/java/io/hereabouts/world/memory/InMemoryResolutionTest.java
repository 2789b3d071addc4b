package io.hereabouts.world.memory;

import io.hereabouts.world.ResolutionContract;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;

final class InMemoryResolutionTest extends ResolutionContract {

    @Override
    protected WorldModel newWorld(ResolutionLimits limits) {
        return new InMemoryWorld(limits);
    }
}
