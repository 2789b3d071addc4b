package io.hereabouts.resolver.world.memory;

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
 * The entities of exactly one category: a search tree of most of them, and the few that have come or gone since. It
 * never changes; versions of the world that differ little share the tree. The first search that needs a tree builds it,
 * so a run of change sets costs few trees or none. Compares entities by identity. Thread-safe.
 */
final class CategoryIndex {

    static final CategoryIndex EMPTY = new CategoryIndex(new Base(List.of()), List.of(), Set.of());

    /**
     * Each search looks at all entities that have come since; with so many, that takes about as long as searching the
     * tree.
     */
    private static final int MAX_DELTA = 1_024;

    private static final int BASE_TO_DELTA = 8;

    private final Base base;
    private final List<PhysicalEntity> inserted;
    /** Entities of the base that are gone. */
    private final Set<PhysicalEntity> deleted;

    private CategoryIndex(Base base, List<PhysicalEntity> inserted, Set<PhysicalEntity> deleted) {
        this.base = base;
        this.inserted = inserted;
        this.deleted = deleted;
    }

    /**
     * The index after a change; all of {@code removed} are in this one. O(what has come and gone), now and then O(n).
     */
    CategoryIndex with(List<PhysicalEntity> added, Set<PhysicalEntity> removed) {
        Set<PhysicalEntity> nextGone = byIdentity();
        nextGone.addAll(deleted);
        nextGone.addAll(removed);
        List<PhysicalEntity> nextCome = new ArrayList<>(inserted.size() + added.size());
        for (PhysicalEntity entity : inserted) {
            if (!nextGone.remove(entity)) {
                nextCome.add(entity);
            }
        }
        for (PhysicalEntity entity : added) {
            if (!nextGone.remove(entity)) {
                nextCome.add(entity);
            }
        }
        CategoryIndex next = new CategoryIndex(base, nextCome, nextGone);
        int since = nextCome.size() + nextGone.size();
        boolean few = since <= Math.min(MAX_DELTA, base.entities.size() / BASE_TO_DELTA);
        return few ? next : new CategoryIndex(new Base(next.entities()), List.of(), Set.of());
    }

    boolean isEmpty() {
        return base.entities.size() == deleted.size() && inserted.isEmpty();
    }

    /** Whether some entity has a geometry. */
    boolean hasGeometry() {
        return Stream.concat(inserted.stream(), base.entities.stream())
                .anyMatch(entity -> entity.hasGeometry() && !deleted.contains(entity));
    }

    /** All of them; O(n) if any has come or gone. */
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

    /** Every entity whose box meets this one. */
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

        /** A list of the caller's own. */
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
