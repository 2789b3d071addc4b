package io.hereabouts.tracker.webhook;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks up the names of entities in the world model. An alert without names is better than a delayed alert, so a lookup
 * that fails or takes too long finds no names, and is not repeated for a while. Thread-safe.
 */
final class EntityNames {

    private static final Logger LOG = LoggerFactory.getLogger(EntityNames.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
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

    /**
     * Returns the names by id, without the entities that have no name. Blocks for at most 3 s.
     *
     * @param threads runs the query, which may outlast this call
     */
    Map<String, String> of(List<String> ids, Executor threads) {
        if (System.nanoTime() - pausedUntilNanos < 0) {
            return Map.of();
        }
        FutureTask<Map<String, String>> query = new FutureTask<>(() -> read(ids));
        threads.execute(query);
        try {
            return query.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            pause(String.valueOf(e.getCause()));
        } catch (TimeoutException e) {
            pause("the world model has not answered within " + TIMEOUT.toSeconds() + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return Map.of();
    }

    private Map<String, String> read(List<String> ids) throws WorldUnavailableException {
        Map<String, String> names = new HashMap<>();
        world.entities(
                ids.stream().map(EntityId::of).toList(),
                entity -> entity.properties()
                        .displayName()
                        .ifPresent(name -> names.put(entity.id().value(), name)));
        return names;
    }

    private void pause(String reason) {
        pausedUntilNanos = System.nanoTime() + PAUSE.toNanos();
        LOG.warn("Cannot read the names of entities, so webhooks show ids for {} s: {}", PAUSE.toSeconds(), reason);
    }
}
