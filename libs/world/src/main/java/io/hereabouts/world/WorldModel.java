package io.hereabouts.world;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Consumer;

/**
 * A versioned store of physical entities, which resolves neighborhood descriptors to sets of entities. All
 * implementations return the same result for the same entities and descriptor.
 *
 * <p>Version 0 is the empty world, and each committed change set creates a higher version. Each result is computed from
 * a single version, even if change sets are committed during the computation.
 *
 * <p>Implementations are thread-safe. Readers do not block each other, and change sets are applied one at a time.
 *
 * @see <a href="https://arxiv.org/abs/2608.25728">Ungrund, Rothermel, Bhowmik: A Spatially-Aware Publish-Subscribe
 *     Middleware for IoT Applications</a>
 */
public interface WorldModel extends AutoCloseable {

    /**
     * Resolves a descriptor like {@link #resolve(NeighborhoodDescriptor, UnknownReferences)}, and throws if a reference
     * is unknown.
     */
    default Resolution resolve(NeighborhoodDescriptor descriptor)
            throws UnresolvableException, WorldUnavailableException {
        return resolve(descriptor, UnknownReferences.REFUSE);
    }

    /** Resolves a descriptor from the world model alone, so that a reference without geometry counts as unknown. */
    default Resolution resolve(NeighborhoodDescriptor descriptor, UnknownReferences unknown)
            throws UnresolvableException, WorldUnavailableException {
        return resolve(descriptor, unknown, PositionSource.NONE);
    }

    /**
     * Computes the entities of a neighborhood in the newest version.
     *
     * @param positions is asked once for each entity that the descriptor names and that has no geometry
     * @throws UnresolvableException if the descriptor has an unusable reference or exceeds a limit
     * @throws WorldUnavailableException if the world model cannot be reached at the moment; the caller can retry later
     */
    Resolution resolve(NeighborhoodDescriptor descriptor, UnknownReferences unknown, PositionSource positions)
            throws UnresolvableException, WorldUnavailableException;

    /**
     * Returns the changes that created the versions after {@code since}, oldest first. If there is no such version yet,
     * waits up to {@code atMost} for one.
     *
     * <p>If some of these changes are no longer stored, or the world model never had the version {@code since}, the
     * result is a single change for which {@link WorldChange#isEverything} is true.
     *
     * @return the changes, or an empty list if the timeout elapsed
     */
    List<WorldChange> awaitChanges(long since, Duration atMost) throws WorldUnavailableException, InterruptedException;

    /** Returns the newest version, which is 0 if the world model has never been changed. */
    long version() throws WorldUnavailableException;

    /** Finds the given ids that do not exist in the newest version, or have no geometry, in a single query. */
    MissingEntities missing(Set<EntityId> ids) throws WorldUnavailableException;

    /**
     * Returns up to five of the given categories that match no entity in the newest version, with spelling suggestions.
     */
    List<UnknownCategory> unknownCategories(SortedSet<Category> categories) throws WorldUnavailableException;

    /** Returns the given categories that match no entity with a geometry in the newest version, in sorted order. */
    List<Category> categoriesWithoutGeometry(SortedSet<Category> categories) throws WorldUnavailableException;

    /** Returns the entity with this id in the newest version, or empty if there is none. */
    Optional<PhysicalEntity> entity(EntityId id) throws WorldUnavailableException;

    /**
     * Passes the entities with these ids to {@code each}, in no particular order. Ids that do not exist are skipped. If
     * the world model changes during the call, the entities may come from different versions.
     */
    default void entities(List<EntityId> ids, Consumer<PhysicalEntity> each) throws WorldUnavailableException {
        for (EntityId id : ids) {
            entity(id).ifPresent(each);
        }
    }

    /**
     * Passes every entity of the newest version once to {@code each}, in no particular order, without collecting the
     * entities in memory. An exception from {@code each} ends the scan and is propagated.
     *
     * @return the version that was scanned
     */
    long scan(Consumer<PhysicalEntity> each) throws WorldUnavailableException;

    /**
     * Applies a change set atomically, which creates the next version. An empty change set creates no version.
     *
     * @return the newest version, which includes the change set
     */
    long apply(ChangeSet changes) throws WorldUnavailableException;

    /** Returns whether an entity may be missing or outdated, because this process could not read one of its records. */
    default boolean hasSkippedEntities() {
        return false;
    }

    /** Returns whether the entities are in this process's memory, so that reading them neither waits nor fails. */
    default boolean isInMemory() {
        return false;
    }

    /** Releases connections and memory. The world model must not be used afterward. */
    @Override
    void close();
}
