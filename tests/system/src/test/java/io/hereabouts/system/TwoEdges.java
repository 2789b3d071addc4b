package io.hereabouts.system;

import com.google.common.collect.Sets;
import io.hereabouts.bridge.Edge;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.resolver.Resolver;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.memory.InMemoryWorld;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A cluster with a resolver for the city, a router, and the edges east and west, all in this process. */
class TwoEdges extends Cluster {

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

    /** Adds an entity to the world model, or replaces it, until the end of the test. */
    void put(PhysicalEntity entity) throws Exception {
        world.apply(ChangeSet.upsert(List.of(entity)));
        add((AutoCloseable) () -> world.apply(ChangeSet.delete(List.of(entity.id()))));
    }

    @Override
    protected List<String> leftovers() {
        List<String> leftovers = super.leftovers();
        Set<PhysicalEntity> entities = new HashSet<>();
        world.scan(entities::add);
        Sets.symmetricDifference(entities, Set.copyOf(CITY.entities()))
                .forEach(entity -> leftovers.add("the entity " + entity.id() + " has changed"));
        return leftovers;
    }
}
