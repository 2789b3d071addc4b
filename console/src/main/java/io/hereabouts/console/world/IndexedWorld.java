package io.hereabouts.console.world;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.resolver.world.WorldModel;
import io.hereabouts.resolver.world.WorldUnavailableException;
import io.hereabouts.resolver.world.memory.InMemoryWorld;
import io.hereabouts.runtime.ops.HttpStatusException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Indexes a world model when somebody asks and it has changed. One that changes all the time is indexed for at most a
 * fifth of the time. Thread-safe.
 */
public final class IndexedWorld {

    private static final int PAUSE_PER_SCAN = 4;
    private static final int ENTITY_BYTES = 400;
    private static final int VERTEX_BYTES = 40;
    private static final int PROPERTY_BYTES = 120;

    private final WorldModel world;
    private final long maxBytes;

    private @Nullable WorldIndex index;
    private long scanned = -1;
    private long nextScan = System.nanoTime();

    /** @param maxBytes for entities that are copied from a database */
    public IndexedWorld(WorldModel world, long maxBytes) {
        this.world = world;
        this.maxBytes = world instanceof InMemoryWorld ? Long.MAX_VALUE : maxBytes;
    }

    /** @throws HttpStatusException 503 if the world is too large */
    public WorldIndex recent() throws WorldUnavailableException {
        return at(world.version());
    }

    /** Ends the pause, so that whoever has changed the world sees the change. */
    synchronized void changed() {
        nextScan = System.nanoTime();
    }

    private synchronized WorldIndex at(long version) throws WorldUnavailableException {
        long begin = System.nanoTime();
        if (version != scanned && begin - nextScan >= 0) {
            // let go of the old copy first
            index = null;
            scanned = -1;
            index = scan();
            scanned = index == null ? version : index.version();
            long end = System.nanoTime();
            nextScan = end + PAUSE_PER_SCAN * (end - begin);
        }
        if (index == null) {
            throw new HttpStatusException(
                    503,
                    "the map of this world takes more than " + (maxBytes >> 20)
                            + " MiB; give the console a larger heap (-Xmx)");
        }
        return index;
    }

    private @Nullable WorldIndex scan() throws WorldUnavailableException {
        List<PhysicalEntity> entities = new ArrayList<>();
        AtomicLong bytes = new AtomicLong();
        try {
            long version = world.scan(entity -> {
                if (bytes.addAndGet(bytes(entity)) > maxBytes) {
                    throw new CancellationException();
                }
                entities.add(entity);
            });
            return new WorldIndex(version, entities);
        } catch (CancellationException e) {
            return null;
        }
    }

    /** Estimates the memory that an entity takes. */
    public static long bytes(PhysicalEntity entity) {
        return ENTITY_BYTES
                + (long) VERTEX_BYTES * entity.geometry().getNumPoints()
                + entity.properties().values().values().stream()
                        .mapToLong(text -> PROPERTY_BYTES + text.length())
                        .sum();
    }
}
