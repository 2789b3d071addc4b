package io.hereabouts.resolver.world.memory;

import io.hereabouts.resolver.world.ResolutionContract;
import io.hereabouts.resolver.world.ResolutionLimits;
import io.hereabouts.resolver.world.WorldModel;

final class InMemoryResolutionTest extends ResolutionContract {

    @Override
    protected WorldModel newWorld(ResolutionLimits limits) {
        return new InMemoryWorld(limits);
    }
}
