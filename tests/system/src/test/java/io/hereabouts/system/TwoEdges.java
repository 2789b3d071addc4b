package io.hereabouts.system;

import io.hereabouts.bridge.Edge;
import io.hereabouts.resolver.Resolver;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.world.memory.InMemoryWorld;
import java.nio.file.Path;

/** A cluster with a resolver for the city, a router, and the edges east and west, all in this process. */
final class TwoEdges extends Cluster {

    final InMemoryWorld world;
    final Resolver resolver;
    final Edge east;
    final Edge west;

    /** The proxy through which clients can connect to east. */
    final FaultProxy proxy;

    TwoEdges(Path directory) throws Exception {
        super(directory);
        try {
            world = newWorld(CITY);
            resolver = startResolver(world);
            startRouter();
            east = startEdge("east");
            west = startEdge("west");
            proxy = add(FaultProxy.to("127.0.0.1", east.port()));
        } catch (Exception e) {
            close();
            throw e;
        }
    }
}
