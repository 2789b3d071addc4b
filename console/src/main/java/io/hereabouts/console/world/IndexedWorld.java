package io.hereabouts.console.world;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.memory.InMemoryWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Provides a {@link WorldIndex} of the world model, and rebuilds the index on demand when the world version has
 * changed. After a rebuild, the index is reused for four times as long as the rebuild took, even if it is outdated. A
 * world model that changes constantly is thus indexed for at most a fifth of the time. Thread-safe.
 */
public final class IndexedWorld {

    private static final int PAUSE_PER_SCAN = 4;
    private static final int ENTITY_BYTES = 250;
    private static final int VERTEX_BYTES = 40;
    private static final int PROPERTY_BYTES = 120;

    private final WorldModel world;
    private final long maxBytes;

    private @Nullable WorldIndex index;
    private long scanned = -1;
    private long nextScan = System.nanoTime();

    /**
     * Creates the provider without reading the world model.
     *
     * @param maxBytes the maximum heap for entities that are copied from a database; ignored for a world model in
     *     memory
     */
    public IndexedWorld(WorldModel world, long maxBytes) {
        this.world = world;
        this.maxBytes = world instanceof InMemoryWorld ? Long.MAX_VALUE : maxBytes;
    }

    /**
     * Returns an index of the current world version, or of a slightly older version if the last rebuild was recent.
     *
     * @throws HttpStatusException 503 if the world model does not fit into the memory limit
     */
    public WorldIndex recent() throws WorldUnavailableException {
        return at(world.version());
    }

    /**
     * Allows the next {@link #recent} to rebuild the index at once, so that a user who has changed the world sees the
     * change.
     */
    synchronized void changed() {
        nextScan = System.nanoTime();
    }

    private synchronized WorldIndex at(long version) throws WorldUnavailableException {
        long begin = System.nanoTime();
        if (version != scanned && begin - nextScan >= 0) {
            // The old index is released first, so that two copies never occupy the heap at once.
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

    /** Estimates the heap size of an entity, in bytes. */
    public static long bytes(PhysicalEntity entity) {
        return ENTITY_BYTES
                + (long) VERTEX_BYTES * entity.geometry().getNumPoints()
                + entity.id().value().length()
                + entity.categories().stream()
                        .mapToLong(category -> PROPERTY_BYTES + category.path().length())
                        .sum()
                + entity.properties().values().entrySet().stream()
                        .mapToLong(each -> PROPERTY_BYTES
                                + each.getKey().length()
                                + each.getValue().length())
                        .sum();
    }
}
