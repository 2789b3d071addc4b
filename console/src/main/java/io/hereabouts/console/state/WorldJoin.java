package io.hereabouts.console.state;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Joins the rows of a {@link StateTable} with the world model, which supplies their categories and properties, and the
 * geometry of entities without a fix.
 *
 * <p>The join runs when a query needs it, and only for entities that are new or have changed. Entities without state
 * are not loaded, so the world model may be larger than the heap. Thread-safe.
 */
final class WorldJoin {

    /** The number of entities that are looked up in one call to the world model. */
    private static final int BATCH_SIZE = 1_000;

    private final WorldModel world;
    private final StateTable table;

    /** The world version up to which changed entities have been marked for lookup; -1 before the first update. */
    private long version = -1;

    WorldJoin(WorldModel world, StateTable table) {
        this.world = world;
        this.table = table;
    }

    /**
     * Updates the table to the newest world version. If this throws an exception, the next call continues with the
     * remaining entities.
     */
    synchronized void update() throws WorldUnavailableException, InterruptedException {
        noteChanges();
        List<String> ids = table.drainLookupRequests();
        int done = 0;
        try {
            while (done < ids.size()) {
                List<String> batch = ids.subList(done, Math.min(ids.size(), done + BATCH_SIZE));
                Map<String, PhysicalEntity> found = lookUp(batch);
                batch.forEach(id -> table.join(id, found.get(id)));
                done += batch.size();
            }
        } finally {
            ids.subList(done, ids.size()).forEach(table::requestLookup);
        }
    }

    /**
     * Returns a copy of one row that is joined with the newest world version. It does not wait for a running
     * {@link #update}.
     */
    StateRow joined(StateRow row) throws WorldUnavailableException {
        return new StateRow(row, lookUp(List.of(row.id())).get(row.id()));
    }

    private Map<String, PhysicalEntity> lookUp(List<String> ids) throws WorldUnavailableException {
        Map<String, PhysicalEntity> found = new HashMap<>();
        world.entities(
                ids.stream().map(EntityId::of).toList(),
                entity -> found.put(entity.id().value(), entity));
        return found;
    }

    private void noteChanges() throws WorldUnavailableException, InterruptedException {
        if (version < 0) {
            // Nothing has been joined yet, so earlier changes do not matter.
            version = world.version();
            return;
        }
        for (WorldChange change : world.awaitChanges(version, Duration.ZERO)) {
            if (change.isEverything()) {
                table.requestLookupOfAll();
            }
            change.ids().forEach(id -> table.requestLookup(id.value()));
            version = change.version();
        }
    }
}
