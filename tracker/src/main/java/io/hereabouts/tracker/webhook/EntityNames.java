package io.hereabouts.tracker.webhook;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks up the names of entities in the world model. An alert without names is better than a delayed alert, so a failed
 * lookup finds no names, and is not repeated for a while. Thread-safe.
 */
final class EntityNames {

    private static final Logger LOG = LoggerFactory.getLogger(EntityNames.class);
    private static final Duration PAUSE = Duration.ofSeconds(30);

    /** The query {@link io.hereabouts.world.WorldModel#entities}. */
    interface Lookup {
        void entities(List<EntityId> ids, Consumer<PhysicalEntity> each) throws WorldUnavailableException;
    }

    private final Lookup world;
    private volatile long pausedUntilNanos = System.nanoTime();

    EntityNames(Lookup world) {
        this.world = world;
    }

    /** Returns the names by id, without the entities that have no name. May block for one query of the database. */
    Map<String, String> of(List<String> ids) {
        Map<String, String> names = new HashMap<>();
        if (System.nanoTime() - pausedUntilNanos < 0) {
            return names;
        }
        try {
            world.entities(ids.stream().map(EntityId::of).toList(), entity -> entity.properties()
                    .displayName()
                    .ifPresent(name -> names.put(entity.id().value(), name)));
        } catch (WorldUnavailableException | RuntimeException e) {
            pausedUntilNanos = System.nanoTime() + PAUSE.toNanos();
            LOG.warn(
                    "Cannot read the names of entities, so webhooks show ids for {} s: {}",
                    PAUSE.toSeconds(),
                    e.toString());
        }
        return names;
    }
}
