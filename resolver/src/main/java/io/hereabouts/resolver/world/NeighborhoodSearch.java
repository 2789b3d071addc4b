package io.hereabouts.resolver.world;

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
 * Resolves a descriptor, stage by stage. This is the one place where its meaning is decided, for every kind of world:
 * worlds differ only in how they {@linkplain WorldView propose candidates}. For one thread.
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
     * What the descriptor means in this world. May be asked again, in the time that is left.
     *
     * @throws UnresolvableException if a reference is unknown or has no geometry and is to be refused, or a limit is
     *     exceeded
     */
    public <X extends Exception> Resolution in(WorldView<X> world) throws X, UnresolvableException {
        ReferenceGeometries held = new ReferenceGeometries();
        List<List<EntityId>> found = new ArrayList<>();
        List<Footprint.Reach> reaches = new ArrayList<>();
        Set<EntityId> unknown = new HashSet<>();
        List<Geometry> movingReferences = List.of();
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
            if (stage.moving()) {
                references.stream().sorted().map(held::of).forEach(geometries::add);
                movingReferences = geometries;
                found.add(new StageSearch(stage, List.of(), references, deadline).allBut(references, world));
                reaches.add(new Footprint.Reach(stage.categories(), true, List.of()));
            } else {
                references.forEach(id -> geometries.add(held.of(id)));

                StageSearch search = new StageSearch(stage, geometries, references, deadline);
                try {
                    found.add(isReferredTo(index) ? search.find(world, hold) : search.findIds(world));
                } catch (TooComplexException e) {
                    deadline.check();
                    throw UnresolvableException.tooComplex(index, e);
                }
                reaches.add(search.reach());
            }
        }
        Footprint footprint = new Footprint(Footprint.named(descriptor), reaches);
        Resolution resolution =
                Resolution.of(world.version(), found, descriptor.select(), unknown, footprint, movingReferences);
        if (resolution.selected().size() > limits.maxEntities()) {
            throw UnresolvableException.tooManyEntities(resolution.selected().size(), limits);
        }
        return resolution;
    }

    /** An earlier stage may find some entities without geometry, but it is a mistake if it finds only such entities. */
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
