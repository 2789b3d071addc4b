package io.hereabouts.resolver.world.postgis;

import io.hereabouts.resolver.world.RelationSuiteContract;
import io.hereabouts.resolver.world.ResolutionLimits;
import io.hereabouts.resolver.world.WorldModel;
import org.junit.jupiter.api.Tag;

@Tag("real-data")
final class PostgisRelationSuiteIT extends RelationSuiteContract {

    @Override
    protected WorldModel newWorld() throws Exception {
        return PostgisWorlds.reset(ResolutionLimits.DEFAULT);
    }
}
