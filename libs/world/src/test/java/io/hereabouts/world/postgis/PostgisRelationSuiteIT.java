package io.hereabouts.world.postgis;

import io.hereabouts.world.RelationSuiteContract;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;
import org.junit.jupiter.api.Tag;

@Tag("real-data")
final class PostgisRelationSuiteIT extends RelationSuiteContract {

    @Override
    protected WorldModel newWorld() throws Exception {
        return PostgisWorlds.reset(ResolutionLimits.DEFAULT);
    }
}
