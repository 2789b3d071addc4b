package io.hereabouts.world;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Reference;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.schemas.geometry.GeometryCodec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.locationtech.jts.geom.Geometry;

/**
 * The algorithm that resolves a descriptor, stage by stage. All implementations of the world model use this class, so a
 * descriptor has the same meaning in each of them. They differ only in how they {@linkplain WorldView find candidates}.
 * Not thread-safe.
 */
public final class NeighborhoodSearch {

    private final NeighborhoodDescriptor descriptor;
    private final UnknownReferences onUnknown;
    private final ResolutionLimits limits;
    private final Deadline deadline;

    public NeighborhoodSearch(
            NeighborhoodDescriptor descriptor,
            UnknownReferences onUnknown,
            ResolutionLimits limits,
            Deadline deadline) {
        this.descriptor = descriptor;
        this.onUnknown = onUnknown;
        this.limits = limits;
        this.deadline = deadline;
    }

    /**
     * Resolves the descriptor against one version of the world model. This method can be called again, but all calls
     * share one deadline.
     *
     * @throws UnresolvableException if a limit is exceeded, or if a reference is unknown or has no geometry and the
     *     search was created with {@link UnknownReferences#REFUSE}
     */
    public <X extends Exception> Resolution in(WorldView<X> world) throws X, UnresolvableException {
        ReferenceGeometries held = new ReferenceGeometries();
        List<List<EntityId>> found = new ArrayList<>();
        List<Footprint.Reach> reaches = new ArrayList<>();
        Set<EntityId> unknown = new HashSet<>();
        List<Geometry> movingReferences = List.of();
        List<CategoryWarning> filterWarnings = new ArrayList<>();
        for (Stage stage : descriptor.stages()) {
            int index = found.size();
            WorldView.Sink hold = (id, geometry, properties) -> held.add(index, id, geometry);
            world.named(stage, hold);
            Set<EntityId> references = new HashSet<>();
            for (EntityId id : stage.named()) {
                if (held.has(id) && !held.of(id).isEmpty()) {
                    references.add(id);
                } else if (onUnknown == UnknownReferences.LEAVE_OUT) {
                    unknown.add(id);
                } else if (held.has(id)) {
                    throw UnresolvableException.noGeometry(index, "references", id);
                } else {
                    throw UnresolvableException.unknownReference(index, id);
                }
            }
            stage.from().forEach(earlier -> references.addAll(found.get(earlier)));
            List<Geometry> geometries = inlineGeometries(stage);
            if (onUnknown == UnknownReferences.REFUSE && geometries.isEmpty()) {
                requireSomeGeometry(index, references, held);
            }
            StageSearch search;
            if (stage.moving()) {
                references.stream().sorted().map(held::of).forEach(geometries::add);
                movingReferences = geometries;
                search = new StageSearch(stage, List.of(), references, deadline);
                found.add(search.allBut(references, world));
                reaches.add(new Footprint.Reach(stage.categories(), true, List.of()));
            } else {
                references.forEach(id -> geometries.add(held.of(id)));

                search = new StageSearch(stage, geometries, references, deadline);
                try {
                    found.add(isReferredTo(index) ? search.find(world, hold) : search.findIds(world));
                } catch (TooComplexException e) {
                    deadline.check();
                    throw UnresolvableException.tooComplex(index, e);
                }
                reaches.add(search.reach());
            }
            if (found.get(index).isEmpty()) {
                search.propertyWarning(index).ifPresent(filterWarnings::add);
            }
        }
        Footprint footprint = new Footprint(Footprint.named(descriptor), reaches);
        Resolution resolution = Resolution.of(
                world.version(), found, descriptor.select(), unknown, footprint, movingReferences, filterWarnings);
        if (resolution.selected().size() > limits.maxEntities()) {
            throw UnresolvableException.tooManyEntities(resolution.selected().size(), limits);
        }
        return resolution;
    }

    /**
     * Throws if a stage has references, but none of them has a geometry. An earlier stage may select some entities
     * without a geometry, but selecting only such entities indicates a mistake in the descriptor.
     */
    private static void requireSomeGeometry(int stage, Set<EntityId> references, ReferenceGeometries held)
            throws UnresolvableException {
        if (!references.isEmpty() && references.stream().map(held::of).allMatch(Geometry::isEmpty)) {
            throw UnresolvableException.noGeometry(stage, "from", Collections.min(references));
        }
    }

    private boolean isReferredTo(int stage) {
        return descriptor.stages().stream().anyMatch(later -> later.from().contains(stage));
    }

    private static List<Geometry> inlineGeometries(Stage stage) {
        List<Geometry> geometries = new ArrayList<>();
        for (Reference reference : stage.references()) {
            if (reference instanceof Reference.ToGeometry inline) {
                geometries.add(GeometryCodec.readWkt(inline.wkt()));
            }
        }
        return geometries;
    }
}
