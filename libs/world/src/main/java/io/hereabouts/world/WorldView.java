package io.hereabouts.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.neighborhood.Stage;
import java.util.List;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;

/**
 * Read access to one version of the world model, for a {@link NeighborhoodSearch}. A view only finds entities by id,
 * category and bounding box. It evaluates no spatial relations and no stage filters.
 *
 * <p>A view may return entities in any order and more than once. It may omit their properties unless the stage has a
 * filter.
 *
 * @param <X> the exception that is thrown if the world model cannot be read
 */
public interface WorldView<X extends Exception> {

    /** A callback that receives entities one at a time, so that a view need not keep all of them in memory. */
    @FunctionalInterface
    interface Sink {
        void accept(EntityId id, Geometry geometry, EntityProperties properties) throws UnresolvableException;
    }

    /** A callback that receives entities one at a time, without their geometries. */
    @FunctionalInterface
    interface IdSink {
        void accept(EntityId id, EntityProperties properties) throws UnresolvableException;
    }

    /**
     * Passes the entities that the stage names as references to {@code each}. References that do not exist are skipped.
     */
    void named(Stage stage, Sink each) throws X, UnresolvableException;

    /**
     * Passes the candidates near the stage's references to {@code each}. These include at least the entities of the
     * stage's categories whose bounding box intersects one of the boxes. If the stage's condition
     * {@linkplain Locality#isInsideOnly requires containment}, the entities that lie inside a box are sufficient. The
     * stage's references may be omitted. {@link #named} must have been called for the stage before.
     *
     * @param boxes the lon/lat bounding boxes around the references
     */
    void near(Stage stage, List<Envelope> boxes, Sink each) throws X, UnresolvableException;

    /** Passes all entities of the stage's categories to {@code each}. */
    void all(Stage stage, Sink each) throws X, UnresolvableException;

    /** Passes all entities of the stage's categories to {@code each}, without reading their geometries. */
    void ids(Stage stage, IdSink each) throws X, UnresolvableException;

    /** Returns the world version from which all entities of this view were read. Must be called after the last read. */
    long version();
}
