package io.hereabouts.world.postgis;

import io.hereabouts.world.ResolutionContract;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;

final class PostgisResolutionIT extends ResolutionContract {

    @Override
    protected WorldModel newWorld(ResolutionLimits limits) throws Exception {
        return PostgisWorlds.reset(limits);
    }
}
