package io.hereabouts.resolver.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.neighborhood.Stage;
import java.util.List;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;

/**
 * One version of a world, as a {@link NeighborhoodSearch} reads it. A view only proposes entities, by their ids,
 * categories and bounding boxes: it decides no relation and no filter. Entities come in any order, and may come more
 * than once. A view may leave out their properties unless the stage has a filter.
 *
 * @param <X> what is thrown if the world cannot be read
 */
public interface WorldView<X extends Exception> {

    /** Takes entities one by one, so that a view need not hold them all. */
    @FunctionalInterface
    interface Sink {
        void accept(EntityId id, Geometry geometry, EntityProperties properties) throws UnresolvableException;
    }

    /** Takes entities without their geometries. */
    @FunctionalInterface
    interface IdSink {
        void accept(EntityId id, EntityProperties properties) throws UnresolvableException;
    }

    /** Hands over those of the entities that the stage names as references which exist. */
    void named(Stage stage, Sink each) throws X, UnresolvableException;

    /**
     * Hands over at least those entities of the stage's categories whose bounding boxes meet one of these boxes, or lie
     * in one if {@linkplain Locality#isInsideOnly nothing else counts}. The stage's references may be left out.
     *
     * @param boxes lon/lat, around the references; so {@link #named} has been called for the stage
     */
    void near(Stage stage, List<Envelope> boxes, Sink each) throws X, UnresolvableException;

    /** Hands over all entities of the stage's categories. */
    void all(Stage stage, Sink each) throws X, UnresolvableException;

    /** Hands over the same entities as {@link #all}, without reading their geometries. */
    void ids(Stage stage, IdSink each) throws X, UnresolvableException;

    /** The version that all this was from; asked for last. */
    long version();
}
