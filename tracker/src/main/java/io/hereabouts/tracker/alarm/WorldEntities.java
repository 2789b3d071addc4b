package io.hereabouts.tracker.alarm;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geometry.MarkerPoint;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Point;

/**
 * The locations and properties that alarms need from the world model. An entity is read when an alarm first needs it,
 * because the world model can be larger than the heap, and is cached until it changes. Thread-safe.
 *
 * <p>If an entity cannot be read, the methods throw an {@link IllegalStateException}. The tracker then retries from its
 * last commit, so that an outage of the world model delays alarms, but does not lose them.
 */
public final class WorldEntities {

    private static final long CACHE_BYTES = 48L << 20;
    private static final int ENTRY_BYTES = 200;
    private static final int PROPERTY_BYTES = 120;

    private record Known(@Nullable Location location, Map<String, String> properties) {

        static final Known NOTHING = new Known(null, Map.of());

        static Known of(PhysicalEntity entity) {
            Point point = entity.hasGeometry() ? MarkerPoint.of(entity.geometry()) : null;
            return new Known(
                    point == null ? null : new Location(point.getX(), point.getY()),
                    entity.properties().values());
        }

        int heapBytes() {
            return ENTRY_BYTES
                    + properties.entrySet().stream()
                            .mapToInt(each -> PROPERTY_BYTES
                                    + each.getKey().length()
                                    + each.getValue().length())
                            .sum();
        }
    }

    private final WorldModel world;

    /** The cache is replaced instead of cleared, because clearing would miss an entity that is just being read. */
    private volatile Cache<String, Known> cache = newCache();

    public WorldEntities(WorldModel world) {
        this.world = world;
    }

    private static Cache<String, Known> newCache() {
        return Caffeine.newBuilder()
                .maximumWeight(CACHE_BYTES)
                .weigher((String id, Known known) -> id.length() + known.heapBytes())
                .executor(Runnable::run)
                .build();
    }

    /** Returns the point at which the console's map shows an entity; null if the entity has no geometry. */
    @Nullable
    Location locationOf(String entity) {
        return cache.get(entity, this::read).location;
    }

    /** Returns the properties of an entity; none if it is not in the world model. */
    public Map<String, String> propertiesOf(String entity) {
        return cache.get(entity, this::read).properties;
    }

    private Known read(String entity) {
        try {
            return world.entity(EntityId.of(entity)).map(Known::of).orElse(Known.NOTHING);
        } catch (WorldUnavailableException e) {
            throw new IllegalStateException("Cannot read " + entity + " from the world model, which an alarm needs", e);
        }
    }

    /** Discards the entities that a change of the world model affects. */
    public void onChange(WorldChange change) {
        if (change.isEverything()) {
            cache = newCache();
        }
        change.ids().forEach(id -> cache.invalidate(id.value()));
    }
}
