package io.hereabouts.console.world;

import com.google.common.base.Suppliers;
import com.google.common.collect.Iterators;
import com.google.common.collect.Streams;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.layered.LayeredIndex;
import io.hereabouts.model.layered.LayeredMap;
import io.hereabouts.model.text.Excerpt;
import io.hereabouts.world.WorldStatistics;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.index.strtree.STRtree;

/**
 * An in-memory snapshot of one world version, indexed by id, by position and by text. Snapshots that differ little
 * share most of their indexes. Thread-safe.
 */
public final class WorldIndex {

    private static final int MAX_NAME_LENGTH = 200;
    private static final Comparator<PhysicalEntity> BY_ID = Comparator.comparing(PhysicalEntity::id);

    /** The indexes of one layer of entities. The text search is built on first use, because many users never search. */
    private record Layer(List<PhysicalEntity> sorted, STRtree byPlace, Supplier<EntitySearch> byText) {

        static Layer of(List<PhysicalEntity> entities) {
            List<PhysicalEntity> sorted = entities.stream().sorted(BY_ID).toList();
            STRtree byPlace = new STRtree();
            sorted.forEach(entity -> byPlace.insert(entity.geometry().getEnvelopeInternal(), entity));
            byPlace.build();
            return new Layer(sorted, byPlace, Suppliers.memoize(() -> new EntitySearch(sorted)));
        }
    }

    private final long version;
    private final LayeredMap<EntityId, PhysicalEntity> byId;
    private final LayeredIndex<PhysicalEntity, Layer> entities;
    private final List<Layer> layers;
    private final WorldStatistics statistics;
    private final Map<Class<?>, Object> derived = new ConcurrentHashMap<>();

    /** Indexes entities with distinct ids. */
    public WorldIndex(long version, List<PhysicalEntity> entities) {
        this(
                version,
                LayeredMap.of(entities, PhysicalEntity::id),
                LayeredIndex.of(entities, Layer::of),
                count(entities));
    }

    private WorldIndex(
            long version,
            LayeredMap<EntityId, PhysicalEntity> byId,
            LayeredIndex<PhysicalEntity, Layer> entities,
            WorldStatistics statistics) {
        this.version = version;
        this.byId = byId;
        this.entities = entities;
        this.layers = entities.indexes();
        this.statistics = statistics;
    }

    private static WorldStatistics count(List<PhysicalEntity> entities) {
        var counter = new WorldStatistics.Counter();
        entities.forEach(counter::add);
        return counter.statistics();
    }

    /**
     * Returns the index of a later world version.
     *
     * @param changed the ids of the entities that have been added, replaced or deleted
     * @param current those of these entities that exist in the later version
     */
    WorldIndex with(long later, Collection<EntityId> changed, Collection<PhysicalEntity> current) {
        List<PhysicalEntity> removed = byId.getAll(changed);
        LayeredIndex<PhysicalEntity, Layer> next = entities.with(current, removed);
        return new WorldIndex(
                later, byId.with(current, removed), next, statistics.with(current, removed, next::stream));
    }

    int size() {
        return entities.size();
    }

    public long version() {
        return version;
    }

    WorldStatistics statistics() {
        return statistics;
    }

    /**
     * Returns a structure that is computed from all entities, and cached by its type for the lifetime of this index. It
     * is computed on first use, because most world versions never need it.
     */
    <T> T derived(Class<T> type, Function<List<PhysicalEntity>, T> compute) {
        return type.cast(
                derived.computeIfAbsent(type, absent -> compute.apply(entities().toList())));
    }

    public Optional<PhysicalEntity> entity(EntityId id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** Calls {@code each} for every entity whose bounding box intersects {@code box}, which is in degrees. */
    public void near(Envelope box, Consumer<PhysicalEntity> each) {
        Consumer<PhysicalEntity> present = entities.skippingDeleted(each);
        layers.forEach(layer -> layer.byPlace.query(box, entity -> present.accept((PhysicalEntity) entity)));
    }

    /** Returns all entities, sorted by id. */
    Stream<PhysicalEntity> entities() {
        return merged(Layer::sorted, BY_ID).filter(entity -> !entities.isDeleted(entity));
    }

    /** Returns the entities that contain every word of the text, in the order of {@link EntitySearch#find}. */
    public List<EntitySearch.Result> search(String text) {
        return merged(layer -> layer.byText.get().find(text), EntitySearch.Result.ORDER)
                .filter(result -> !entities.isDeleted(result.entity()))
                .toList();
    }

    private <T> Stream<T> merged(Function<Layer, List<T>> sorted, Comparator<T> order) {
        List<Iterator<T>> parts =
                layers.stream().map(sorted).map(List::iterator).toList();
        return Streams.stream(Iterators.mergeSorted(parts, order));
    }

    /**
     * Returns the {@linkplain EntityProperties#displayName display name} of an entity for lists and labels, shortened
     * to 200 characters. Returns null if the entity has no name.
     */
    public static @Nullable String name(PhysicalEntity entity) {
        return entity.properties()
                .displayName()
                .map(name -> Excerpt.of(name, MAX_NAME_LENGTH))
                .orElse(null);
    }
}
