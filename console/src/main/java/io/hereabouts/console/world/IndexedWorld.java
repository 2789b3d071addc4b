package io.hereabouts.console.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.memory.InMemoryWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Provides a {@link WorldIndex} of the world model, and updates the index on demand when the world version has changed.
 * An update reads only the changed entities, unless they are many or unknown. After an update, the index is reused for
 * four times as long as the update took, even if it is outdated. A world model that changes constantly is thus indexed
 * for at most a fifth of the time. Thread-safe.
 */
public final class IndexedWorld {

    private static final int PAUSE_PER_SCAN = 4;

    /** The whole world model is read again if more than one in so many entities have changed. */
    private static final int ENTITIES_PER_CHANGE = 8;

    /** How often an update reads further changes, if these are committed while it reads the changed entities. */
    private static final int MAX_READS = 5;

    /** A world model in memory logs a change just after it has shown the new version. */
    private static final Duration LOG_DELAY = Duration.ofSeconds(1);

    private static final int ENTITY_BYTES = 250;
    private static final int VERTEX_BYTES = 40;
    private static final int PROPERTY_BYTES = 120;

    private final WorldModel world;
    private final long maxBytes;

    private @Nullable WorldIndex index;
    private long indexBytes;
    private boolean isEdited;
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
     * Returns an index of the current world version, or of a slightly older version if the last update was recent.
     *
     * @throws HttpStatusException 503 if the world model does not fit into the memory limit
     */
    public WorldIndex recent() throws WorldUnavailableException {
        return at(world.version());
    }

    /**
     * Allows the next {@link #recent} to update the index at once, so that a user who has changed the world sees the
     * change.
     */
    public synchronized void changed() {
        isEdited = true;
    }

    /**
     * Returns a structure that is computed from all entities of a {@link #recent} index, sorted by id. The structure is
     * cached by its type for that world version, and computing it counts as a part of the update.
     */
    public <T> T derived(Class<T> type, Function<List<PhysicalEntity>, T> compute) throws WorldUnavailableException {
        WorldIndex recent = recent();
        long begin = System.nanoTime();
        return recent.derived(type, all -> {
            T computed = compute.apply(all);
            pauseAfterWorkSince(begin);
            return computed;
        });
    }

    private synchronized void pauseAfterWorkSince(long begin) {
        long end = System.nanoTime();
        nextScan = end + Math.max(nextScan - end, PAUSE_PER_SCAN * (end - begin));
    }

    private synchronized WorldIndex at(long version) throws WorldUnavailableException {
        long begin = System.nanoTime();
        if (version != scanned && (isEdited || begin - nextScan >= 0)) {
            // If the update fails, the old index is released before the scan, so that two copies never occupy the heap.
            index = index == null ? null : updated(index);
            if (index == null) {
                scanned = -1;
                index = scan();
            }
            scanned = index == null ? version : index.version();
            isEdited = false;
            nextScan = begin;
            pauseAfterWorkSince(begin);
        }
        if (index == null) {
            throw new HttpStatusException(
                    503,
                    "the map of this world takes more than " + (maxBytes >> 20)
                            + " MiB; give the console a larger heap (-Xmx)");
        }
        return index;
    }

    /** Applies the changes since the version of an index. Returns null if the whole world model must be read. */
    private @Nullable WorldIndex updated(WorldIndex old) throws WorldUnavailableException {
        Set<EntityId> changed = new HashSet<>();
        Map<EntityId, PhysicalEntity> current = new HashMap<>();
        long version = old.version();
        // The entities belong to one version only if no change was committed while they were read.
        for (int reads = 0; world.version() != version; reads++) {
            List<WorldChange> changes = reads < MAX_READS ? changesSince(version) : List.of();
            Set<EntityId> ids = new HashSet<>();
            changes.forEach(change -> ids.addAll(change.ids()));
            changed.addAll(ids);
            if (changes.isEmpty()
                    || changes.stream().anyMatch(WorldChange::isEverything)
                    || changed.size() > old.size() / ENTITIES_PER_CHANGE) {
                return null;
            }
            current.keySet().removeAll(ids);
            AtomicLong bytes = new AtomicLong(indexBytes);
            try {
                world.entities(List.copyOf(ids), entity -> current.put(entity.id(), withinLimit(entity, bytes)));
            } catch (CancellationException e) {
                return null;
            }
            version = changes.getLast().version();
        }
        indexBytes += current.values().stream().mapToLong(IndexedWorld::bytes).sum()
                - changed.stream()
                        .flatMap(id -> old.entity(id).stream())
                        .mapToLong(IndexedWorld::bytes)
                        .sum();
        if (indexBytes > maxBytes) {
            return null;
        }
        return version == old.version() ? old : old.with(version, changed, current.values());
    }

    private List<WorldChange> changesSince(long version) throws WorldUnavailableException {
        try {
            return world.awaitChanges(version, LOG_DELAY);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new WorldUnavailableException("interrupted while reading the changes of the world model", e);
        }
    }

    /** Adds the size of an entity to a sum, and throws {@link CancellationException} if that exceeds the limit. */
    private PhysicalEntity withinLimit(PhysicalEntity entity, AtomicLong bytes) {
        if (bytes.addAndGet(bytes(entity)) > maxBytes) {
            throw new CancellationException();
        }
        return entity;
    }

    private @Nullable WorldIndex scan() throws WorldUnavailableException {
        List<PhysicalEntity> entities = new ArrayList<>();
        AtomicLong bytes = new AtomicLong();
        try {
            long version = world.scan(entity -> entities.add(withinLimit(entity, bytes)));
            indexBytes = bytes.get();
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
