package io.hereabouts.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * A set of entities to add or replace, and of ids to delete, which is applied atomically as one world version. No id is
 * both upserted and deleted. Deleting an id that does not exist has no effect. Immutable.
 *
 * @param upserts the entities to add, by id; each completely replaces an existing entity with the same id
 * @param deletes the ids of the entities to delete
 */
public record ChangeSet(Map<EntityId, PhysicalEntity> upserts, Set<EntityId> deletes) {

    public ChangeSet {
        upserts = Collections.unmodifiableMap(new LinkedHashMap<>(upserts));
        deletes = Collections.unmodifiableSet(new LinkedHashSet<>(deletes));
        if (!Collections.disjoint(upserts.keySet(), deletes)) {
            throw new IllegalArgumentException("an id is both upserted and deleted");
        }
    }

    /**
     * Returns a change set that adds or replaces the given entities. If an id occurs several times, the last entity
     * wins.
     */
    public static ChangeSet upsert(Collection<PhysicalEntity> entities) {
        Builder builder = builder();
        entities.forEach(builder::upsert);
        return builder.build();
    }

    public static ChangeSet delete(Collection<EntityId> ids) {
        return new ChangeSet(Map.of(), Set.copyOf(ids));
    }

    public static Builder builder() {
        return new Builder(/* keepsDeletes= */ true);
    }

    /** Returns a builder for the first change set of a world model, which uses no memory for deleted entities. */
    public static Builder builderForEmptyWorld() {
        return new Builder(/* keepsDeletes= */ false);
    }

    public boolean isEmpty() {
        return upserts.isEmpty() && deletes.isEmpty();
    }

    /** Returns the number of upserts plus the number of deletes. */
    public int size() {
        return upserts.size() + deletes.size();
    }

    /** A builder of a change set. If an id is changed several times, the last change wins. Not thread-safe. */
    public static final class Builder {

        private final Map<EntityId, PhysicalEntity> upserts = new LinkedHashMap<>();
        private final Set<EntityId> deletes = new LinkedHashSet<>();
        private final boolean keepsDeletes;

        private Builder(boolean keepsDeletes) {
            this.keepsDeletes = keepsDeletes;
        }

        /** Adds or replaces the entity, and cancels an earlier delete of its id. */
        public Builder upsert(PhysicalEntity entity) {
            deletes.remove(entity.id());
            upserts.put(entity.id(), entity);
            return this;
        }

        /** Deletes the entity with this id, and cancels an earlier upsert of the id. */
        public Builder delete(EntityId id) {
            upserts.remove(id);
            if (keepsDeletes) {
                deletes.add(id);
            }
            return this;
        }

        /** Returns the number of distinct ids that have been upserted or deleted so far. */
        public int size() {
            return upserts.size() + deletes.size();
        }

        /** Returns a change set with a copy of the changes so far. */
        public ChangeSet build() {
            return new ChangeSet(upserts, deletes);
        }
    }
}
