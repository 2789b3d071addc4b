package io.hereabouts.world.memory;

import io.hereabouts.world.ImportedWorldContract;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;

final class InMemoryImportedWorldTest extends ImportedWorldContract {

    @Override
    protected WorldModel newWorld(ResolutionLimits limits) {
        return new InMemoryWorld(limits);
    }
}
