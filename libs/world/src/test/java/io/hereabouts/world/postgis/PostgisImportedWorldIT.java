package io.hereabouts.world.postgis;

import io.hereabouts.world.ImportedWorldContract;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;
import org.junit.jupiter.api.Tag;

@Tag("slow")
final class PostgisImportedWorldIT extends ImportedWorldContract {

    @Override
    protected WorldModel newWorld(ResolutionLimits limits) throws Exception {
        return PostgisWorlds.reset(limits);
    }
}
