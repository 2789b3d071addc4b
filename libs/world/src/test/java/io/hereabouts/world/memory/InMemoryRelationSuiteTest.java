package io.hereabouts.world.memory;

import io.hereabouts.world.RelationSuiteContract;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;

final class InMemoryRelationSuiteTest extends RelationSuiteContract {

    @Override
    protected WorldModel newWorld() {
        return new InMemoryWorld(ResolutionLimits.DEFAULT);
    }
}
