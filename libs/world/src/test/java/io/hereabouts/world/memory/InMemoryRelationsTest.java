package io.hereabouts.world.memory;

import io.hereabouts.world.RelationsContract;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;

final class InMemoryRelationsTest extends RelationsContract {

    @Override
    protected WorldModel newWorld() {
        return new InMemoryWorld(ResolutionLimits.DEFAULT);
    }
}
