package io.hereabouts.console.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.resolver.world.WorldStatistics;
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

/** One version of the world, by id, by place and by text. Thread-safe. */
public final class WorldIndex {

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
     * Returns a structure that is computed from all entities and kept as long as this version. It is computed at the
     * first call for its type, because most versions of a world never need it.
     */
    public <T> T derived(Class<T> type, Function<Collection<PhysicalEntity>, T> compute) {
        return type.cast(derived.computeIfAbsent(type, absent -> compute.apply(entities())));
    }

    public Optional<PhysicalEntity> entity(EntityId id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** Hands over the entities whose bounding boxes meet this one, in degrees. */
    public void near(Envelope box, Consumer<PhysicalEntity> each) {
        byPlace.query(box, entity -> each.accept((PhysicalEntity) entity));
    }

    /** All entities, in the order of their ids. */
    Collection<PhysicalEntity> entities() {
        return Collections.unmodifiableCollection(byId.values());
    }

    EntitySearch search() {
        return derived(EntitySearch.class, EntitySearch::new);
    }

    /** The {@linkplain EntityProperties#displayName display name} of an entity, or null if it has none. */
    public static @Nullable String name(PhysicalEntity entity) {
        return entity.properties().displayName().orElse(null);
    }
}
