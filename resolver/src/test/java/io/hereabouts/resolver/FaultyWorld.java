package io.hereabouts.resolver;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.MissingEntities;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnknownCategory;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * A world model that a test can make unavailable, slow or locked, or make throw an {@link Error}. It counts resolutions
 * and version queries.
 */
final class FaultyWorld implements WorldModel {

    private final WorldModel world;
    private final Map<NeighborhoodId, CountDownLatch> held = new ConcurrentHashMap<>();

    final AtomicInteger resolutions = new AtomicInteger();
    final AtomicInteger versions = new AtomicInteger();
    /** A latch that blocks {@link #missing} until it is opened, as a lock in the database would. */
    volatile CountDownLatch unlocked = new CountDownLatch(0);

    volatile boolean down;
    volatile boolean tooMuch;
    /** While this flag is true, a resolution spins and keeps its thread busy. */
    volatile boolean spinning;

    FaultyWorld(WorldModel world) {
        this.world = world;
    }

    /** Returns a latch that blocks resolutions of this neighborhood until it is opened. */
    CountDownLatch hold(NeighborhoodId neighborhood) {
        return held.computeIfAbsent(neighborhood, id -> new CountDownLatch(1));
    }

    @Override
    public Resolution resolve(NeighborhoodDescriptor descriptor, UnknownReferences unknown, PositionSource positions)
            throws UnresolvableException, WorldUnavailableException {
        resolutions.incrementAndGet();
        while (spinning) {
            Thread.onSpinWait();
        }
        if (down) {
            throw new WorldUnavailableException(
                    "PostGIS at localhost:5432: connection refused", new SQLException("connection refused"));
        }
        if (tooMuch) {
            throw new StackOverflowError();
        }
        CountDownLatch latch = held.get(descriptor.id());
        if (latch != null) {
            try {
                latch.await();
            } catch (InterruptedException e) {
                throw new WorldUnavailableException("interrupted", e);
            }
        }
        return world.resolve(descriptor, unknown, positions);
    }

    @Override
    public List<WorldChange> awaitChanges(long since, Duration atMost)
            throws WorldUnavailableException, InterruptedException {
        return world.awaitChanges(since, atMost);
    }

    @Override
    public long version() throws WorldUnavailableException {
        versions.incrementAndGet();
        if (tooMuch) {
            throw new StackOverflowError();
        }
        return world.version();
    }

    @Override
    public MissingEntities missing(Set<EntityId> ids) throws WorldUnavailableException {
        if (down) {
            throw new WorldUnavailableException(
                    "PostGIS at localhost:5432: connection refused", new SQLException("connection refused"));
        }
        try {
            unlocked.await();
        } catch (InterruptedException e) {
            throw new WorldUnavailableException("interrupted", e);
        }
        return world.missing(ids);
    }

    @Override
    public List<UnknownCategory> unknownCategories(SortedSet<Category> categories) throws WorldUnavailableException {
        return world.unknownCategories(categories);
    }

    @Override
    public List<Category> categoriesWithoutGeometry(SortedSet<Category> categories) throws WorldUnavailableException {
        return world.categoriesWithoutGeometry(categories);
    }

    @Override
    public Optional<PhysicalEntity> entity(EntityId id) throws WorldUnavailableException {
        return world.entity(id);
    }

    @Override
    public long scan(Consumer<PhysicalEntity> each) throws WorldUnavailableException {
        return world.scan(each);
    }

    @Override
    public long apply(ChangeSet changes) throws WorldUnavailableException {
        return world.apply(changes);
    }

    @Override
    public void close() {
        world.close();
    }
}
