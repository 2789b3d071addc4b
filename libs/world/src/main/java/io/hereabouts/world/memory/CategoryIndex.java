package io.hereabouts.world.memory;

import io.hereabouts.model.entity.PhysicalEntity;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.index.strtree.STRtree;

/**
 * A spatial index of the entities of one category, without its subcategories. The index consists of a base, which is an
 * R-tree, and a small delta of the entities that were inserted or deleted since the base was created.
 *
 * <p>An index is immutable, and world versions that differ little share one base. The R-tree is built by the first
 * search that needs it, so a series of change sets builds few trees or none. Entities are compared by identity.
 * Thread-safe.
 */
final class CategoryIndex {

    static final CategoryIndex EMPTY = new CategoryIndex(new Base(List.of()), List.of(), Set.of());

    /**
     * The maximum number of inserted and deleted entities before a new base is created. Each search scans all inserted
     * entities, and at this size the scan takes about as long as searching the R-tree.
     */
    private static final int MAX_DELTA = 1_024;

    private static final int BASE_TO_DELTA = 8;

    private final Base base;
    private final List<PhysicalEntity> inserted;
    /** The entities of the base that have been deleted or replaced. */
    private final Set<PhysicalEntity> deleted;

    private CategoryIndex(Base base, List<PhysicalEntity> inserted, Set<PhysicalEntity> deleted) {
        this.base = base;
        this.inserted = inserted;
        this.deleted = deleted;
    }

    /**
     * Returns a new index with the given entities added and removed. The cost is linear in the size of the delta, or in
     * the number of all entities when a new base is created.
     *
     * @param removed entities that must all be in this index
     */
    CategoryIndex with(List<PhysicalEntity> added, Set<PhysicalEntity> removed) {
        Set<PhysicalEntity> nextDeleted = byIdentity();
        nextDeleted.addAll(deleted);
        nextDeleted.addAll(removed);
        List<PhysicalEntity> nextInserted = new ArrayList<>(inserted.size() + added.size());
        for (PhysicalEntity entity : inserted) {
            if (!nextDeleted.remove(entity)) {
                nextInserted.add(entity);
            }
        }
        for (PhysicalEntity entity : added) {
            if (!nextDeleted.remove(entity)) {
                nextInserted.add(entity);
            }
        }
        CategoryIndex next = new CategoryIndex(base, nextInserted, nextDeleted);
        int since = nextInserted.size() + nextDeleted.size();
        boolean few = since <= Math.min(MAX_DELTA, base.entities.size() / BASE_TO_DELTA);
        return few ? next : new CategoryIndex(new Base(next.entities()), List.of(), Set.of());
    }

    boolean isEmpty() {
        return base.entities.size() == deleted.size() && inserted.isEmpty();
    }

    /** Returns true if at least one entity in this index has a geometry. */
    boolean hasGeometry() {
        return Stream.concat(inserted.stream(), base.entities.stream())
                .anyMatch(entity -> entity.hasGeometry() && !deleted.contains(entity));
    }

    /**
     * Returns all entities in this index. Takes O(n) if any entity was inserted or deleted since the base was created,
     * and O(1) otherwise.
     */
    List<PhysicalEntity> entities() {
        if (inserted.isEmpty() && deleted.isEmpty()) {
            return base.entities;
        }
        List<PhysicalEntity> all = new ArrayList<>(base.entities.size() - deleted.size() + inserted.size());
        for (PhysicalEntity entity : base.entities) {
            if (!deleted.contains(entity)) {
                all.add(entity);
            }
        }
        all.addAll(inserted);
        return all;
    }

    /** Returns the entities whose bounding box intersects the given box. */
    List<PhysicalEntity> near(Envelope box) {
        List<PhysicalEntity> near = base.near(box);
        if (!deleted.isEmpty()) {
            near.removeIf(deleted::contains);
        }
        for (PhysicalEntity entity : inserted) {
            if (entity.geometry().getEnvelopeInternal().intersects(box)) {
                near.add(entity);
            }
        }
        return near;
    }

    private static Set<PhysicalEntity> byIdentity() {
        return Collections.newSetFromMap(new IdentityHashMap<>());
    }

    private static final class Base {
        private final List<PhysicalEntity> entities;
        private volatile @Nullable STRtree tree;

        Base(List<PhysicalEntity> entities) {
            this.entities = entities;
        }

        /**
         * Returns the entities whose bounding box intersects the given box, in a new list that the caller may modify.
         */
        @SuppressWarnings("unchecked")
        List<PhysicalEntity> near(Envelope box) {
            return tree().query(box);
        }

        private STRtree tree() {
            STRtree built = tree;
            if (built == null) {
                synchronized (this) {
                    built = tree;
                    if (built == null) {
                        built = new STRtree();
                        for (PhysicalEntity entity : entities) {
                            built.insert(entity.geometry().getEnvelopeInternal(), entity);
                        }
                        built.build();
                        tree = built;
                    }
                }
            }
            return built;
        }
    }
}
