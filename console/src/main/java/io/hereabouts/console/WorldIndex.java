package io.hereabouts.console;

import io.hereabouts.console.ogc.CategoryCollection;
import io.hereabouts.console.ogc.FeatureCollection;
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
import java.util.SortedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.index.strtree.STRtree;

/** One version of the world, by id, by place and by text. Thread-safe. */
final class WorldIndex {

    private final long version;
    private final Map<EntityId, PhysicalEntity> byId = new LinkedHashMap<>();
    private final STRtree byPlace = new STRtree();
    private final WorldStatistics statistics;
    private @Nullable SortedMap<String, FeatureCollection> collections;

    private @Nullable EntitySearch search;

    WorldIndex(long version, List<PhysicalEntity> entities) {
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

    long version() {
        return version;
    }

    WorldStatistics statistics() {
        return statistics;
    }

    /** The collections of OGC API - Features by id. They are made at the first call. */
    synchronized SortedMap<String, FeatureCollection> collections() {
        if (collections == null) {
            collections = CategoryCollection.allOf(byId.values());
        }
        return collections;
    }

    Optional<PhysicalEntity> entity(EntityId id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** Hands over the entities whose bounding boxes meet this one, in degrees. */
    void near(Envelope box, Consumer<PhysicalEntity> each) {
        byPlace.query(box, entity -> each.accept((PhysicalEntity) entity));
    }

    /** All entities, in the order of their ids. */
    Collection<PhysicalEntity> entities() {
        return Collections.unmodifiableCollection(byId.values());
    }

    /** The search by text. The first call prepares it, in O(n), because most versions of a world are never searched. */
    synchronized EntitySearch search() {
        if (search == null) {
            search = new EntitySearch(entities());
        }
        return search;
    }

    /** The {@linkplain EntityProperties#displayName display name} of an entity, or null if it has none. */
    static @Nullable String name(PhysicalEntity entity) {
        return entity.properties().displayName().orElse(null);
    }
}
