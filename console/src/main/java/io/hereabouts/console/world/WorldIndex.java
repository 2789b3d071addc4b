package io.hereabouts.console.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.text.Excerpt;
import io.hereabouts.world.WorldStatistics;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.index.strtree.STRtree;

/** An in-memory snapshot of one world version, indexed by id, by position and by text. Thread-safe. */
public final class WorldIndex {

    private static final int MAX_NAME_LENGTH = 200;

    private final long version;
    private final Map<EntityId, PhysicalEntity> byId = new LinkedHashMap<>();
    private final STRtree byPlace = new STRtree();
    private final WorldStatistics statistics;
    private final Map<Class<?>, Object> derived = new ConcurrentHashMap<>();

    public WorldIndex(long version, List<PhysicalEntity> entities) {
        this.version = version;
        var counter = new WorldStatistics.Counter();
        entities.stream().sorted(Comparator.comparing(PhysicalEntity::id)).forEach(entity -> {
            byId.put(entity.id(), entity);
            byPlace.insert(entity.geometry().getEnvelopeInternal(), entity);
            counter.add(entity);
        });
        byPlace.build();
        this.statistics = counter.statistics();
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
    public <T> T derived(Class<T> type, Function<Collection<PhysicalEntity>, T> compute) {
        return type.cast(derived.computeIfAbsent(type, absent -> compute.apply(entities())));
    }

    public Optional<PhysicalEntity> entity(EntityId id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** Calls {@code each} for every entity whose bounding box intersects {@code box}, which is in degrees. */
    public void near(Envelope box, Consumer<PhysicalEntity> each) {
        byPlace.query(box, entity -> each.accept((PhysicalEntity) entity));
    }

    /** Returns all entities, sorted by id. */
    Collection<PhysicalEntity> entities() {
        return Collections.unmodifiableCollection(byId.values());
    }

    EntitySearch search() {
        return derived(EntitySearch.class, EntitySearch::new);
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
