package io.hereabouts.world;

import io.hereabouts.model.entity.PhysicalEntity;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The entities of the world model, as an import sees them before it writes. They need not be in memory, so each scan
 * may read the whole world model from Kafka or PostGIS. Not thread-safe.
 */
@FunctionalInterface
public interface StoredEntities {

    /** An empty world model, for a command that only checks a file. */
    StoredEntities NONE = _ -> {};

    /** Passes each entity once to {@code each}, in no particular order, on the calling thread. */
    void scan(Consumer<PhysicalEntity> each) throws WorldUnavailableException;

    /**
     * Like {@link #scan(Consumer)}, but a world model that stores encoded entities first offers each to {@code take}.
     * If that returns true, the entity is neither decoded nor passed to {@code each}.
     */
    default void scan(Predicate<EncodedEntity> take, Consumer<PhysicalEntity> each) throws WorldUnavailableException {
        scan(each);
    }
}
