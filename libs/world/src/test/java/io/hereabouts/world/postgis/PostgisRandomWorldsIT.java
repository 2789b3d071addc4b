package io.hereabouts.world.postgis;

import io.hereabouts.world.RandomWorldsContract;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;
import org.junit.jupiter.api.Tag;

@Tag("slow")
final class PostgisRandomWorldsIT extends RandomWorldsContract {

    @Override
    protected WorldModel newWorld() throws Exception {
        return PostgisWorlds.reset(ResolutionLimits.DEFAULT);
    }
}
