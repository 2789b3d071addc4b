package io.hereabouts.resolver.world.postgis;

import io.hereabouts.resolver.world.ResolutionContract;
import io.hereabouts.resolver.world.ResolutionLimits;
import io.hereabouts.resolver.world.WorldModel;

final class PostgisResolutionIT extends ResolutionContract {

    @Override
    protected WorldModel newWorld(ResolutionLimits limits) throws Exception {
        return PostgisWorlds.reset(limits);
    }
}
