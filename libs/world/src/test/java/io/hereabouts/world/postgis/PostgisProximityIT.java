package io.hereabouts.world.postgis;

import io.hereabouts.world.ProximityContract;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;
import org.junit.jupiter.api.Tag;

@Tag("slow")
final class PostgisProximityIT extends ProximityContract {

    @Override
    protected WorldModel newWorld() throws Exception {
        return PostgisWorlds.reset(ResolutionLimits.DEFAULT);
    }
}
