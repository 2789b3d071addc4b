package io.hereabouts.world.postgis;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A copy of the ids, categories and points of the world model's entities outside the database, for example in a Kafka
 * topic. {@link PostgisWorld#reconcile} reads the copy, and then corrects every difference from the world model. A
 * point is a list of longitude and latitude. The list is empty for any other geometry, which has a marker instead: the
 * longitude and latitude of its {@link io.hereabouts.model.geometry.MarkerPoint}. The database cannot compute a marker,
 * so the replica also stores a digest of the geometry, by which the database recognizes that the marker is out of date.
 * The marker and the digest of a point are empty. For an entity without a geometry, the point is empty too.
 */
public interface EntityReplica {

    /**
     * A callback that receives the records of a replica. If several records have the same id, the last record counts.
     */
    interface Records {
        /**
         * Receives one record of the replica.
         *
         * @param categories the entity's category paths in sorted order, or null if the record deletes the entity
         */
        void add(String id, @Nullable List<String> categories, List<Double> point, String digest);
    }

    /**
     * Passes all records of the replica to {@code records}. If the database connection is lost, the reconciliation
     * starts over and calls this method again.
     */
    void read(Records records);

    /**
     * Adds or replaces an entity in the replica. Called if the entity is missing there, or has different categories or
     * a different point or digest.
     */
    void upsert(EntityId id, SortedSet<Category> categories, List<Double> point, List<Double> marker, String digest);

    /** Deletes an entity from the replica. Called if the entity is not in the world model. */
    void delete(EntityId id);
}
