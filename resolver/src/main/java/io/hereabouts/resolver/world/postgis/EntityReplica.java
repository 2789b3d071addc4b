package io.hereabouts.resolver.world.postgis;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A copy of the ids, categories and points of the world's entities in another place. It is corrected where it differs
 * from the world. A point is lon and lat, or empty for any other geometry.
 */
public interface EntityReplica {

    /** Takes the records of a copy; of several with the same id the last one counts. */
    interface Records {
        /** @param categories paths in their order; null: the entity was deleted */
        void add(String id, @Nullable List<String> categories, List<Double> point);
    }

    /** Hands over all records. Called again, as the first call, if the connection to the database was lost. */
    void read(Records records);

    /** The copy misses the entity, or has it with other categories or another point. */
    void upsert(EntityId id, SortedSet<Category> categories, List<Double> point);

    /** The copy has an entity that the world does not have. */
    void delete(EntityId id);
}
