package io.hereabouts.console;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.resolver.world.WorldStatistics;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.index.strtree.STRtree;

/** One version of the world, by id and by place. Immutable. */
final class WorldIndex {

    private final long version;
    private final Map<EntityId, PhysicalEntity> byId = new LinkedHashMap<>();
    private final STRtree byPlace = new STRtree();
    private final WorldStatistics statistics;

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

    Optional<PhysicalEntity> entity(EntityId id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** Hands over the entities whose bounding boxes meet this one, in degrees. */
    void near(Envelope box, Consumer<PhysicalEntity> each) {
        byPlace.query(box, entity -> each.accept((PhysicalEntity) entity));
    }

    /** Those with the text in their id or name, in either case; in the order of ids, but an equal id first. O(n). */
    List<PhysicalEntity> search(String text) {
        String lower = text.toLowerCase(Locale.ROOT);
        return byId.values().stream()
                .filter(entity -> contains(entity.id().value(), lower) || contains(name(entity), lower))
                .sorted(Comparator.comparing(entity -> !entity.id().value().equals(text)))
                .toList();
    }

    static @Nullable String name(PhysicalEntity entity) {
        return entity.properties().values().get("name");
    }

    private static boolean contains(@Nullable String text, String lower) {
        return text != null && text.toLowerCase(Locale.ROOT).contains(lower);
    }
}
