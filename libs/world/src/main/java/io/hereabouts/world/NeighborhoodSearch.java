package io.hereabouts.world;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Reference;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.world.UnresolvableException.Reason;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.locationtech.jts.geom.Geometry;

/**
 * The algorithm that resolves a descriptor, stage by stage. All implementations of the world model use this class, so a
 * descriptor has the same meaning in each of them. They differ only in how they {@linkplain WorldView find candidates}.
 * Not thread-safe.
 */
public final class NeighborhoodSearch {

    private final NeighborhoodDescriptor descriptor;
    private final UnknownReferences onUnknown;
    private final PositionSource positions;
    private final ResolutionLimits limits;
    private final Deadline deadline;

    public NeighborhoodSearch(
            NeighborhoodDescriptor descriptor,
            UnknownReferences onUnknown,
            PositionSource positions,
            ResolutionLimits limits,
            Deadline deadline) {
        this.descriptor = descriptor;
        this.onUnknown = onUnknown;
        this.positions = positions;
        this.limits = limits;
        this.deadline = deadline;
    }

    /**
     * Resolves the descriptor against one version of the world model. This method can be called again, but all calls
     * share one deadline.
     *
     * @throws UnresolvableException if a limit is exceeded, or if the search was created with
     *     {@link UnknownReferences#REFUSE} and a reference is unknown, or moves although the source allows no positions
     */
    public <X extends Exception> Resolution in(WorldView<X> world) throws X, UnresolvableException {
        ReferenceGeometries held = new ReferenceGeometries();
        List<List<EntityId>> found = new ArrayList<>();
        List<Footprint.Reach> reaches = new ArrayList<>();
        Set<EntityId> unknown = new HashSet<>();
        Set<EntityId> withoutPosition = new HashSet<>();
        BitSet lacksReference = new BitSet();
        Map<EntityId, Optional<Location>> placed = new HashMap<>();
        List<Geometry> movingReferences = List.of();
        List<CategoryWarning> filterWarnings = new ArrayList<>();
        for (Stage stage : descriptor.stages()) {
            int index = found.size();
            WorldView.Sink hold = (id, geometry, properties) -> held.add(index, id, geometry);
            world.named(stage, hold);
            Set<EntityId> references = new HashSet<>();
            Set<EntityId> moving = new HashSet<>();
            List<Geometry> geometries = inlineGeometries(stage);
            for (EntityId id : stage.named()) {
                if (!held.has(id)) {
                    leaveOut(id, unknown, () -> UnresolvableException.unknownReference(index, id));
                } else if (!held.of(id).isEmpty()) {
                    references.add(id);
                } else {
                    Optional<Location> position = place(id, placed);
                    if (positions instanceof PositionSource.None none) {
                        leaveOut(
                                id,
                                unknown,
                                () -> UnresolvableException.noGeometry(
                                        Reason.MOVING_REFERENCE, index, id, none.advice()));
                    } else {
                        moving.add(id);
                        position.map(Location::point).ifPresentOrElse(geometries::add, () -> withoutPosition.add(id));
                    }
                }
            }
            stage.from().forEach(earlier -> references.addAll(found.get(earlier)));
            references.removeAll(moving);
            if (onUnknown == UnknownReferences.REFUSE && geometries.isEmpty() && moving.isEmpty()) {
                requireSomeGeometry(index, references, held);
            }
            Set<EntityId> excluded = references;
            if (!moving.isEmpty()) {
                excluded = new HashSet<>(references);
                excluded.addAll(moving);
            }
            lacksReference.set(
                    index,
                    stage.from().stream().anyMatch(lacksReference::get)
                            || stage.named().stream()
                                    .anyMatch(id -> unknown.contains(id) || withoutPosition.contains(id)));
            // With ALL and NONE, each reference narrows the stage, so leaving one out would widen it.
            boolean isIncomplete = stage.match() != Quantifier.ANY && lacksReference.get(index);
            StageSearch search;
            if (stage.moving()) {
                references.stream().sorted().map(held::of).forEach(geometries::add);
                movingReferences = isIncomplete ? List.of() : geometries;
                search = new StageSearch(stage, List.of(), excluded, deadline);
                found.add(search.allBut(excluded, world));
                reaches.add(new Footprint.Reach(stage.categories(), true, List.of()));
            } else {
                references.forEach(id -> geometries.add(held.of(id)));

                search = new StageSearch(stage, isIncomplete ? List.of() : geometries, excluded, deadline);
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
                world.version(),
                found,
                descriptor.select(),
                unknown,
                footprint,
                movingReferences,
                placed,
                filterWarnings);
        if (resolution.selected().size() > limits.maxEntities()) {
            throw UnresolvableException.tooManyEntities(resolution.selected().size(), limits);
        }
        return resolution;
    }

    private void leaveOut(EntityId id, Set<EntityId> unknown, Supplier<UnresolvableException> refusal)
            throws UnresolvableException {
        if (onUnknown == UnknownReferences.REFUSE) {
            throw refusal.get();
        }
        unknown.add(id);
    }

    /** Returns the position of a moving reference, which is the same in all stages that name it. */
    private Optional<Location> place(EntityId id, Map<EntityId, Optional<Location>> placed)
            throws UnresolvableException {
        if (!placed.containsKey(id)) {
            placed.put(id, positions.of(id));
        }
        return Objects.requireNonNull(placed.get(id));
    }

    /**
     * Throws if a stage has references, but none of them has a geometry. An earlier stage may select some entities
     * without a geometry, but selecting only such entities indicates a mistake in the descriptor.
     */
    private static void requireSomeGeometry(int stage, Set<EntityId> references, ReferenceGeometries held)
            throws UnresolvableException {
        if (!references.isEmpty() && references.stream().map(held::of).allMatch(Geometry::isEmpty)) {
            throw UnresolvableException.noGeometry(
                    Reason.NO_GEOMETRY,
                    stage,
                    Collections.min(references),
                    "; a stage follows a position only if it lists the entity in \"references\"");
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
