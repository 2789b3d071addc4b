package io.hereabouts.resolver.world.postgis;

import io.hereabouts.resolver.world.RelationsContract;
import io.hereabouts.resolver.world.ResolutionLimits;
import io.hereabouts.resolver.world.WorldModel;
import org.junit.jupiter.api.Tag;

@Tag("slow")
final class PostgisRelationsIT extends RelationsContract {

    @Override
    protected WorldModel newWorld() throws Exception {
        return PostgisWorlds.reset(ResolutionLimits.DEFAULT);
    }
}
