package io.hereabouts.world.postgis;

import io.hereabouts.world.RelationsContract;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;
import org.junit.jupiter.api.Tag;

@Tag("slow")
final class PostgisRelationsIT extends RelationsContract {

    @Override
    protected WorldModel newWorld() throws Exception {
        return PostgisWorlds.reset(ResolutionLimits.DEFAULT);
    }
}
