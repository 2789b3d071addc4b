package io.hereabouts.world.memory;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.Deadline;
import io.hereabouts.world.MissingEntities;
import io.hereabouts.world.NeighborhoodSearch;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.UnknownCategory;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A world model on the heap. It is always available, but it is not persistent, so the entities must also be stored
 * elsewhere, usually in Kafka. Thread-safe: a resolution uses the snapshot that was the newest when it began.
 */
public final class InMemoryWorld implements WorldModel {

    private static final int HISTORY_SIZE = 200_000;

    private final ResolutionLimits limits;
    private final LongSupplier nanoTime;
    private final ChangeHistory history = new ChangeHistory(HISTORY_SIZE);
    private volatile Snapshot newest = Snapshot.EMPTY;
    private volatile boolean hasSkippedEntities;

    public InMemoryWorld(ResolutionLimits limits) {
        this(limits, System::nanoTime);
    }

    InMemoryWorld(ResolutionLimits limits, LongSupplier nanoTime) {
        this.limits = limits;
        this.nanoTime = nanoTime;
    }

    @Override
    public Resolution resolve(NeighborhoodDescriptor descriptor, UnknownReferences unknown, PositionSource positions)
            throws UnresolvableException {
        return new NeighborhoodSearch(descriptor, unknown, positions, limits, new Deadline(limits, nanoTime))
                .in(newest);
    }

    @Override
    public long version() {
        return newest.version();
    }

    @Override
    public MissingEntities missing(Set<EntityId> ids) {
        Snapshot world = newest;
        return new MissingEntities(
                world.version(),
                ids.stream().filter(id -> world.entity(id) == null).collect(Collectors.toSet()),
                ids.stream()
                        .flatMap(id -> Stream.ofNullable(world.entity(id)))
                        .filter(entity -> !entity.hasGeometry())
                        .map(PhysicalEntity::id)
                        .collect(Collectors.toSet()));
    }

    @Override
    public List<UnknownCategory> unknownCategories(SortedSet<Category> categories) {
        return UnknownCategory.among(categories, newest.categories());
    }

    @Override
    public List<Category> categoriesWithoutGeometry(SortedSet<Category> categories) {
        Snapshot world = newest;
        return categories.stream()
                .filter(category -> !world.hasGeometryIn(category))
                .toList();
    }

    @Override
    public Optional<PhysicalEntity> entity(EntityId id) {
        return Optional.ofNullable(newest.entity(id));
    }

    @Override
    public long scan(Consumer<PhysicalEntity> each) {
        Snapshot world = newest;
        world.forEachEntity(each);
        return world.version();
    }

    @Override
    public List<WorldChange> awaitChanges(long since, Duration atMost) throws InterruptedException {
        return history.await(since, atMost);
    }

    @Override
    public synchronized long apply(ChangeSet changes) {
        return changes.isEmpty() ? newest.version() : advanceTo(changes, newest.version() + 1);
    }

    /**
     * Applies a change set whose version was assigned elsewhere, for example by the writer of the Kafka topic
     * {@code entities}. The first change set counts as an initial load, so {@link #awaitChanges} does not report its
     * details.
     *
     * @param version must be higher than the current version; may be equal if the change set is empty
     * @return {@code version}
     */
    public synchronized long apply(ChangeSet changes, long version) {
        long before = newest.version();
        if (version < before || (version == before && !changes.isEmpty())) {
            throw new IllegalArgumentException(
                    "version is " + version + ", but the world is already at version " + before);
        }
        if (version > before && before == 0) {
            newest = newest.with(changes, version);
            history.begin(version);
        } else if (version > before) {
            advanceTo(changes, version);
        }
        return version;
    }

    private long advanceTo(ChangeSet changes, long version) {
        Snapshot before = newest;
        newest = before.with(changes, version);
        history.add(WorldChange.of(version, touched(changes, before)));
        return version;
    }

    private static List<WorldChange.Touched> touched(ChangeSet changes, Snapshot before) {
        List<WorldChange.Touched> touched = new ArrayList<>(changes.size());
        changes.upserts().forEach((id, now) -> {
            PhysicalEntity old = before.entity(id);
            if (!now.equals(old)) {
                touched.add(WorldChange.Touched.between(id, old, now));
            }
        });
        for (EntityId id : changes.deletes()) {
            PhysicalEntity old = before.entity(id);
            if (old != null) {
                touched.add(WorldChange.Touched.between(id, old, null));
            }
        }
        return touched;
    }

    /** Makes {@link #hasSkippedEntities} true from now on. */
    public void noteSkippedEntity() {
        hasSkippedEntities = true;
    }

    @Override
    public boolean hasSkippedEntities() {
        return hasSkippedEntities;
    }

    @Override
    public boolean isInMemory() {
        return true;
    }

    @Override
    public void close() {
        newest = Snapshot.EMPTY;
    }
}
