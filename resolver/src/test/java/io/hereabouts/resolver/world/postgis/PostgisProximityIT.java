package io.hereabouts.resolver.world.postgis;

import io.hereabouts.resolver.world.ProximityContract;
import io.hereabouts.resolver.world.ResolutionLimits;
import io.hereabouts.resolver.world.WorldModel;
import org.junit.jupiter.api.Tag;

@Tag("slow")
final class PostgisProximityIT extends ProximityContract {

    @Override
    protected WorldModel newWorld() throws Exception {
        return PostgisWorlds.reset(ResolutionLimits.DEFAULT);
    }
}
