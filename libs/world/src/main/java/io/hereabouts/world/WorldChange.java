package io.hereabouts.world;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.index.strtree.STRtree;

/**
 * A summary of what one version of the world model changed: the affected entities, with their categories and bounding
 * boxes before and after. The summary may include entities that did not change, but it never omits a change. Immutable
 * and thread-safe.
 */
public final class WorldChange {

    /**
     * An entity that was added, replaced or deleted.
     *
     * @param categories the union of the entity's categories before and after the change
     * @param boxes the lon/lat bounding boxes of the geometry before and after the change; only one box if the entity
     *     was added or deleted
     */
    public record Touched(EntityId id, Set<Category> categories, List<Envelope> boxes) {
        public Touched {
            categories = Set.copyOf(categories);
            boxes = List.copyOf(boxes);
        }

        /**
         * Describes the change of an entity from one state to another.
         *
         * @param before the old entity, or null if it was added
         * @param after the new entity, or null if it was deleted
         */
        public static Touched between(EntityId id, @Nullable PhysicalEntity before, @Nullable PhysicalEntity after) {
            Set<Category> categories = new HashSet<>();
            List<Envelope> boxes = new ArrayList<>();
            for (PhysicalEntity state : new PhysicalEntity[] {before, after}) {
                if (state != null) {
                    categories.addAll(state.categories());
                    boxes.add(state.geometry().getEnvelopeInternal());
                }
            }
            return new Touched(id, categories, boxes);
        }
    }

    private final long version;
    private final boolean everything;
    private final Set<EntityId> ids = new HashSet<>();
    private final Set<Category> categories = new HashSet<>();
    private final STRtree places = new STRtree();

    private WorldChange(long version, boolean everything, Collection<Touched> touched) {
        this.version = version;
        this.everything = everything;
        for (Touched entity : touched) {
            ids.add(entity.id());
            categories.addAll(entity.categories());
            entity.boxes().forEach(box -> places.insert(box, entity));
        }
        places.build();
    }

    /**
     * Returns the change that created {@code version}. An entity may be listed more than once, and then all of its
     * categories and boxes count.
     */
    public static WorldChange of(long version, Collection<Touched> touched) {
        return new WorldChange(version, false, touched);
    }

    /** Returns a change whose details are unknown, so that any entity may have changed up to {@code version}. */
    public static WorldChange everything(long version) {
        return new WorldChange(version, true, List.of());
    }

    /** Returns the world version that this change created. */
    public long version() {
        return version;
    }

    /** Returns true if the details of the change are unknown, so that any entity may have changed. */
    public boolean isEverything() {
        return everything;
    }

    /** Returns the number of changed entities, or 0 if {@link #isEverything} is true. */
    public int size() {
        return ids.size();
    }

    /**
     * Returns the ids of the entities that were added, replaced or deleted, or an empty set if {@link #isEverything} is
     * true.
     */
    public Set<EntityId> ids() {
        return Collections.unmodifiableSet(ids);
    }

    /** Returns true if any of the given entities may have changed. */
    boolean touchesAny(Collection<EntityId> entities) {
        return everything || entities.stream().anyMatch(ids::contains);
    }

    /** Returns true if an entity of the given categories or their subcategories may have changed. */
    boolean touches(List<Category> selected) {
        return everything || categories.stream().anyMatch(c -> selects(selected, c));
    }

    /**
     * Returns true if an entity of the given categories or their subcategories may have changed within the box. An
     * entity is within the box if its old or its new bounding box intersects the box.
     */
    boolean touches(List<Category> selected, Envelope box) {
        if (everything) {
            return true;
        }
        for (Object found : places.query(box)) {
            for (Category category : ((Touched) found).categories()) {
                if (selects(selected, category)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean selects(List<Category> selected, Category category) {
        return selected.stream().anyMatch(s -> s.selects(category));
    }
}
