package io.hereabouts.world.memory;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.layered.LayeredMap;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;

/**
 * One version of an in-memory world model. Versions share the indexes of all unchanged categories, and most of the
 * other indexes. Immutable and thread-safe.
 */
final class Snapshot implements WorldView<RuntimeException> {

    static final Snapshot EMPTY = new Snapshot(0, LayeredMap.of(List.of(), PhysicalEntity::id), new TreeMap<>());

    private final long version;
    private final LayeredMap<EntityId, PhysicalEntity> byId;
    private final NavigableMap<Category, CategoryIndex> byCategory;

    private Snapshot(
            long version, LayeredMap<EntityId, PhysicalEntity> byId, NavigableMap<Category, CategoryIndex> byCategory) {
        this.version = version;
        this.byId = byId;
        this.byCategory = byCategory;
    }

    Snapshot with(ChangeSet changes, long version) {
        List<PhysicalEntity> removed = byId.getAll(changes.deletes());
        removed.addAll(byId.getAll(changes.upserts().keySet()));
        Map<Category, Change> changed = new HashMap<>();
        for (PhysicalEntity old : removed) {
            old.categories()
                    .forEach(c -> changed.computeIfAbsent(c, x -> new Change())
                            .removed
                            .add(old));
        }
        for (PhysicalEntity entity : changes.upserts().values()) {
            entity.categories()
                    .forEach(c ->
                            changed.computeIfAbsent(c, x -> new Change()).added.add(entity));
        }
        NavigableMap<Category, CategoryIndex> categories = new TreeMap<>(byCategory);
        changed.forEach((category, change) -> {
            CategoryIndex index =
                    categories.getOrDefault(category, CategoryIndex.EMPTY).with(change.added, change.removed);
            if (index.isEmpty()) {
                categories.remove(category);
            } else {
                categories.put(category, index);
            }
        });
        return new Snapshot(version, byId.with(changes.upserts().values(), removed), categories);
    }

    @Override
    public void named(Stage stage, Sink each) throws UnresolvableException {
        emit(byId.getAll(stage.named()), each);
    }

    @Override
    public void near(Stage stage, List<Envelope> boxes, Sink each) throws UnresolvableException {
        for (CategoryIndex index : selectedBy(stage.categories())) {
            for (Envelope box : boxes) {
                emit(index.near(box), each);
            }
        }
    }

    @Override
    public void all(Stage stage, Sink each) throws UnresolvableException {
        for (CategoryIndex index : selectedBy(stage.categories())) {
            emit(index.entities(), each);
        }
    }

    @Override
    public void ids(Stage stage, IdSink each) throws UnresolvableException {
        all(stage, (id, geometry, properties) -> each.accept(id, properties));
    }

    private static void emit(List<PhysicalEntity> entities, Sink each) throws UnresolvableException {
        for (PhysicalEntity entity : entities) {
            each.accept(entity.id(), entity.geometry(), entity.properties());
        }
    }

    @Override
    public long version() {
        return version;
    }

    @Nullable
    PhysicalEntity entity(EntityId id) {
        return byId.get(id);
    }

    Set<Category> categories() {
        return byCategory.keySet();
    }

    boolean hasGeometryIn(Category category) {
        return selectedBy(List.of(category)).stream().anyMatch(CategoryIndex::hasGeometry);
    }

    void forEachEntity(Consumer<PhysicalEntity> each) {
        byId.values().forEach(each);
    }

    /** Returns the indexes of the given categories and of all their subcategories, without duplicates. */
    private List<CategoryIndex> selectedBy(List<Category> categories) {
        Map<Category, CategoryIndex> selected = new HashMap<>();
        for (Category category : categories) {
            for (Map.Entry<Category, CategoryIndex> entry :
                    byCategory.tailMap(category, true).entrySet()) {
                if (!entry.getKey().path().startsWith(category.path())) {
                    break;
                }
                if (category.selects(entry.getKey())) {
                    selected.put(entry.getKey(), entry.getValue());
                }
            }
        }
        return List.copyOf(selected.values());
    }

    /** The entities that a change set adds to and removes from one category. */
    private static final class Change {
        private final List<PhysicalEntity> added = new ArrayList<>();
        private final List<PhysicalEntity> removed = new ArrayList<>();
    }
}
