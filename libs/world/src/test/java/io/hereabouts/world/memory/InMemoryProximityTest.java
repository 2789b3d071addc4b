package io.hereabouts.world.memory;

import io.hereabouts.world.ProximityContract;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;

final class InMemoryProximityTest extends ProximityContract {

    @Override
    protected WorldModel newWorld() {
        return new InMemoryWorld(ResolutionLimits.DEFAULT);
    }
}
