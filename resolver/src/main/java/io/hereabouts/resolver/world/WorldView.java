package io.hereabouts.resolver.world;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.Stage;
import java.util.List;
import java.util.function.Consumer;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;

/**
 * One version of a world, as a {@link NeighborhoodSearch} reads it. A view only proposes entities, by their ids,
 * categories and bounding boxes: it decides no relation. Entities come in any order, and may come more than once.
 *
 * @param <X> what is thrown if the world cannot be read
 */
public interface WorldView<X extends Exception> {

    /** Takes entities one by one, so that a view need not hold them all. */
    @FunctionalInterface
    interface Sink {
        void accept(EntityId id, Geometry geometry) throws UnresolvableException;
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

    /** Hands over all entities that one of these categories selects. */
    void all(List<Category> categories, Sink each) throws X, UnresolvableException;

    /** Hands over the ids of {@link #all}. */
    void ids(List<Category> categories, Consumer<EntityId> each) throws X, UnresolvableException;

    /** The version that all this was from; asked for last. */
    long version();
}
