package io.hereabouts.cli.launcher;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.feed.EntityMirror;
import io.hereabouts.world.feed.WorldWriter;
import io.hereabouts.world.postgis.PostgisWorld;

/**
 * Writes changes to the world model, in change sets of limited size. For a world model in memory, it writes the
 * entities to the Kafka topic {@code entities}. For PostGIS, it writes them to the database and then their ids to
 * Kafka. Not thread-safe.
 */
public abstract sealed class WorldTarget implements AutoCloseable {

    private static final int CHANGE_SET_ENTITIES = 50_000;
    /**
     * The maximum number of vertices in a change set, about 100 MB of heap. A limit on entities is not enough, because
     * an OpenStreetMap extract has long series of forests and boundaries with thousands of vertices each.
     */
    private static final int CHANGE_SET_VERTICES = 2_000_000;

    private ChangeSet.Builder changes = ChangeSet.builder();
    private long vertices;

    private WorldTarget() {}

    /** Opens a target for the kind of world model that the settings select. */
    public static WorldTarget open(StackSettings settings, Wiring wiring) throws WorldUnavailableException {
        return settings.world().kind() == StackSettings.Kind.MEMORY ? new ToKafka(wiring) : new ToPostgis(wiring);
    }

    /** Applies a change set atomically, which creates one world version. */
    protected abstract void apply(ChangeSet changes) throws WorldUnavailableException;

    /** Returns a target that discards all changes, for a dry run. */
    public static WorldTarget nowhere() {
        return new Nowhere();
    }

    /** Adds or replaces an entity. The change is buffered, and is applied at the latest by {@link #finish}. */
    public void upsert(PhysicalEntity entity) throws WorldUnavailableException {
        changes.upsert(entity);
        vertices += entity.geometry().getNumPoints();
        applyIfLarge();
    }

    /** Removes an entity if it exists. The change is buffered, and is applied at the latest by {@link #finish}. */
    public void delete(EntityId id) throws WorldUnavailableException {
        changes.delete(id);
        applyIfLarge();
    }

    private void applyIfLarge() throws WorldUnavailableException {
        if (changes.size() >= CHANGE_SET_ENTITIES || vertices >= CHANGE_SET_VERTICES) {
            applyAll();
        }
    }

    private void applyAll() throws WorldUnavailableException {
        ChangeSet next = changes.build();
        changes = ChangeSet.builder();
        vertices = 0;
        apply(next);
    }

    /**
     * Applies the buffered changes, and returns when they are durable. The changes since the previous call form one
     * world version, unless they reach 50,000 entities or 2 million vertices.
     */
    public void finish() throws WorldUnavailableException {
        applyAll();
    }

    @Override
    public abstract void close();

    private static final class Nowhere extends WorldTarget {
        @Override
        protected void apply(ChangeSet changes) {}

        @Override
        public void close() {}
    }

    private static final class ToKafka extends WorldTarget {
        private final WorldWriter writer;

        ToKafka(Wiring wiring) {
            WorldIdentity.MEMORY.register(wiring);
            this.writer = WorldWriter.open(wiring.kafka(), wiring.topics());
        }

        @Override
        protected void apply(ChangeSet changes) {
            writer.apply(changes);
        }

        @Override
        public void close() {
            writer.close();
        }
    }

    private static final class ToPostgis extends WorldTarget {
        private final Wiring wiring;
        private final PostgisWorld world;
        private boolean mayHaveGrown;

        ToPostgis(Wiring wiring) throws WorldUnavailableException {
            EntityMirror.requirePartitions(wiring.kafka(), wiring.topics());
            this.wiring = wiring;
            this.world = WorldSource.postgis(wiring);
            try {
                WorldIdentity.of(world).register(wiring);
            } catch (WorldUnavailableException | RuntimeException e) {
                world.close();
                throw e;
            }
        }

        @Override
        protected void apply(ChangeSet changes) throws WorldUnavailableException {
            world.apply(changes);
            mayHaveGrown |= !changes.upserts().isEmpty();
        }

        @Override
        public void finish() throws WorldUnavailableException {
            super.finish();
            if (mayHaveGrown) {
                world.index();
                mayHaveGrown = false;
            }
            EntityMirror.sync(wiring.kafka(), wiring.topics(), world, acknowledged -> {});
        }

        @Override
        public void close() {
            world.close();
        }
    }
}
