package io.hereabouts.console.state;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.resolver.world.WorldChange;
import io.hereabouts.resolver.world.WorldModel;
import io.hereabouts.resolver.world.WorldUnavailableException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Joins the entities of a {@link StateTable} with the world model, which has their categories and properties, and the
 * geometry of those without a fix. The work is done when a query needs it, and only for entities that are new or have
 * changed. Entities without state take no memory, so the world may be larger than the heap. Thread-safe.
 */
final class WorldJoin {

    private final WorldModel world;
    private final StateTable table;

    /** The world version up to which changes have been noted; -1 before the first update. */
    private long version = -1;

    WorldJoin(WorldModel world, StateTable table) {
        this.world = world;
        this.table = table;
    }

    /** Brings the table up to the newest version of the world. After an exception, the next call does the rest. */
    synchronized void update() throws WorldUnavailableException, InterruptedException {
        noteChanges();
        Optional<Set<String>> ids = table.takeUnjoined();
        try {
            if (ids.isPresent()) {
                for (String id : ids.get()) {
                    table.join(id, world.entity(EntityId.of(id)).orElse(null));
                }
            } else {
                joinAll();
            }
        } catch (WorldUnavailableException | RuntimeException e) {
            table.markAllUnjoined();
            throw e;
        }
    }

    private void noteChanges() throws WorldUnavailableException, InterruptedException {
        if (version < 0) {
            // Nothing has been joined yet, so earlier changes do not matter.
            version = world.version();
            return;
        }
        for (WorldChange change : world.awaitChanges(version, Duration.ZERO)) {
            if (change.isEverything()) {
                table.markAllUnjoined();
            }
            change.ids().forEach(id -> table.markUnjoined(id.value()));
            version = change.version();
        }
    }

    private void joinAll() throws WorldUnavailableException {
        Map<String, TrackedEntity> tracked = table.byId();
        Map<String, PhysicalEntity> found = new HashMap<>();
        world.scan(entity -> {
            if (tracked.containsKey(entity.id().value())) {
                found.put(entity.id().value(), entity);
            }
        });
        tracked.keySet().forEach(id -> table.join(id, found.get(id)));
    }
}
