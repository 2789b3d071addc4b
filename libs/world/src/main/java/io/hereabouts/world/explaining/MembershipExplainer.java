package io.hereabouts.world.explaining;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Reference;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.schemas.expression.EntityFilter;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnknownCategory;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * Explains why an entity or a location is in one neighborhood, or why it is not. This class applies the tests of a
 * resolution to a single candidate, and names the first test that fails. It ignores unknown references, as a resolver
 * does for a subscription that is already active.
 *
 * <p>The descriptor is resolved only if a stage needs the entities of an earlier stage, and then only once and within
 * the limits of the world model. All other geometric work is limited to about two seconds. Not thread-safe.
 */
public final class MembershipExplainer {

    private static final long MAX_STEPS = 200_000_000;
    private static final int MAX_LISTED = 5;

    private final WorldModel world;
    private final NeighborhoodDescriptor descriptor;
    private final PositionSource positions;
    private final WorkBudget budget =
            WorkBudget.UNLIMITED.limitedTo(MAX_STEPS, "the explanation exceeds the work limit");
    private @Nullable Resolution resolution;

    public MembershipExplainer(WorldModel world, NeighborhoodDescriptor descriptor, PositionSource positions) {
        this.world = world;
        this.positions = positions;
        this.descriptor = descriptor;
    }

    /**
     * Explains whether the descriptor {@linkplain Resolution#selected selects} the entity. A moving stage selects
     * entities regardless of their location; use {@link #ofLocation} to test a location.
     *
     * @throws TooComplexException if comparing the geometries exceeds the work limit
     */
    public Finding ofEntity(EntityId id) throws UnresolvableException, WorldUnavailableException {
        PhysicalEntity entity = world.entity(id).orElse(null);
        if (entity == null) {
            return new Finding(false, "the world model has no entity " + id + ", so it is in no neighborhood");
        }
        List<String> reasons = new ArrayList<>();
        for (int index : descriptor.select()) {
            if (hasCategoryOf(index, entity)) {
                Finding finding = inStage(index, entity);
                if (finding.isInside()) {
                    return finding;
                }
                reasons.add(finding.reason());
            }
        }
        // Report the reason of the last stage, because that stage usually matters most to the subscriber.
        return new Finding(false, reasons.isEmpty() ? wrongCategory(entity) : reasons.getLast());
    }

    /**
     * Explains whether a location is in the area of the descriptor's moving stage.
     *
     * @param subject the name of the location in the explanation, such as {@code bus/7}
     * @throws IllegalArgumentException if the descriptor has no moving stage
     * @throws TooComplexException if comparing the geometries exceeds the work limit
     */
    public Finding ofLocation(String subject, Location location)
            throws UnresolvableException, WorldUnavailableException {
        if (descriptor.movingStage().isEmpty()) {
            throw new IllegalArgumentException("the descriptor has no moving stage");
        }
        int index = descriptor.stages().size() - 1;
        return compare(index, subject, location.point(), references(index));
    }

    private boolean hasCategoryOf(int index, PhysicalEntity entity) {
        return stage(index).categories().stream().anyMatch(entity::isA);
    }

    private String wrongCategory(PhysicalEntity entity) {
        Set<Category> wanted = new TreeSet<>();
        descriptor.select().forEach(index -> wanted.addAll(stage(index).categories()));
        String reason = entity.id() + " has the " + (entity.categories().size() == 1 ? "category " : "categories ")
                + list(entity.categories()) + ", but the neighborhood selects only " + list(wanted);
        for (int index = 0; index < descriptor.stages().size(); index++) {
            if (hasCategoryOf(index, entity)) {
                return reason + "; stage " + index + " asks for that category, but is not selected";
            }
        }
        return reason;
    }

    private Finding inStage(int index, PhysicalEntity entity) throws UnresolvableException, WorldUnavailableException {
        Stage stage = stage(index);
        EntityId id = entity.id();
        if (stage.filter() != null) {
            EntityFilter filter = EntityFilter.compile(stage.filter());
            Map<String, String> properties = entity.properties().values();
            if (!filter.test(id.value(), properties)) {
                String operands = filter.describeOperands(id.value(), properties);
                return new Finding(
                        false,
                        id + " does not pass the filter of stage " + index + ", " + filter
                                + (operands.isEmpty() ? "" : ", because " + operands));
            }
        }
        List<Comparison.Target> references = references(index);
        if (references.stream().anyMatch(reference -> id.equals(reference.id()))) {
            return new Finding(
                    false, id + " is a reference of stage " + index + ", and a stage never selects its references");
        }
        if (stage.moving() || !stage.isSpatial()) {
            return new Finding(
                    true,
                    id + " has a category of stage " + index
                            + (stage.filter() == null ? "" : " and passes its filter"));
        }
        return compare(index, id.value(), entity.geometry(), references);
    }

    private Finding compare(int index, String subject, Geometry geometry, List<Comparison.Target> references)
            throws UnresolvableException, WorldUnavailableException {
        Optional<String> incomplete = whyIncomplete(index);
        if (incomplete.isPresent()) {
            return new Finding(false, "stage " + index + " is empty: " + incomplete.get());
        }
        if (!references.isEmpty()) {
            return new Comparison(index, stage(index), references, budget).of(subject, geometry);
        }
        return new Finding(
                false,
                "stage " + index + " has no reference to compare " + subject + " with, because "
                        + whyNoReferences(index));
    }

    /** Names the listed references without which a stage is empty; empty if the stage lacks none that it needs. */
    private Optional<String> whyIncomplete(int index) throws UnresolvableException, WorldUnavailableException {
        Stage stage = stage(index);
        if (stage.match() == Quantifier.ANY) {
            return Optional.empty();
        }
        Set<Integer> sources = new HashSet<>(Set.of(index));
        Set<EntityId> missing = new TreeSet<>();
        for (int earlier = index; earlier >= 0; earlier--) {
            if (sources.contains(earlier)) {
                sources.addAll(stage(earlier).from());
                missing.addAll(stage(earlier).named());
            }
        }
        List<PhysicalEntity> found = new ArrayList<>();
        world.entities(List.copyOf(missing), found::add);
        for (PhysicalEntity entity : found) {
            if (entity.hasGeometry() || positions.of(entity.id()).isPresent()) {
                missing.remove(entity.id());
            }
        }
        return missing.isEmpty()
                ? Optional.empty()
                : Optional.of("the world model has no geometry for " + list(missing) + ", and \"match\": \""
                        + stage.match().word() + "\" needs every reference");
    }

    /**
     * Explains why a stage has no references. If the cause is an empty earlier stage, the explanation follows the chain
     * of stages back to the first cause.
     */
    private String whyNoReferences(int index) throws UnresolvableException, WorldUnavailableException {
        Stage stage = stage(index);
        if (stage.from().isEmpty()) {
            return "the world model has no geometry for " + list(stage.named())
                    + (positions instanceof PositionSource.None ? "" : ", and no recent position is known");
        }
        int earlier = stage.from().get(0);
        Stage empty = stage(earlier);
        String prefix = "stage " + earlier + " is empty: ";
        List<UnknownCategory> unknown = world.unknownCategories(new TreeSet<>(empty.categories()));
        if (unknown.size() == empty.categories().size()) {
            return prefix + unknown.get(0).warning().text();
        }
        Optional<String> incomplete = whyIncomplete(earlier);
        if (incomplete.isPresent()) {
            return prefix + incomplete.get();
        }
        if (empty.isSpatial() && references(earlier).isEmpty()) {
            return prefix + whyNoReferences(earlier);
        }
        List<String> tests = new ArrayList<>();
        if (empty.filter() != null) {
            tests.add("passes its filter");
        }
        if (empty.isSpatial()) {
            tests.add("meets its spatial condition");
        }
        return prefix + "no entity of " + list(empty.categories()) + " "
                + (tests.isEmpty() ? "exists" : String.join(" and ", tests));
    }

    /**
     * Returns the references of a stage, which are the same as in a resolution: listed entities, the entities of
     * earlier stages, and inline geometries.
     */
    private List<Comparison.Target> references(int index) throws UnresolvableException, WorldUnavailableException {
        Stage stage = stage(index);
        Map<EntityId, Comparison.Target> entities = new HashMap<>();
        List<PhysicalEntity> named = new ArrayList<>();
        world.entities(stage.named(), named::add);
        for (PhysicalEntity entity : named) {
            Optional<Geometry> place = entity.hasGeometry()
                    ? Optional.of(entity.geometry())
                    : positions.of(entity.id()).map(Location::point);
            place.ifPresent(geometry -> entities.put(entity.id(), target(entity, geometry, null)));
        }
        for (int earlier : stage.from()) {
            List<EntityId> ids = resolution().stages().get(earlier).stream()
                    .filter(id -> !entities.containsKey(id))
                    .toList();
            budget.spend(100L * ids.size());
            world.entities(ids, entity -> entities.put(entity.id(), target(entity, entity.geometry(), earlier)));
        }
        List<Comparison.Target> references = new ArrayList<>(entities.values());
        references.sort(Comparator.comparing(reference -> Objects.requireNonNull(reference.id())));
        for (Reference reference : stage.references()) {
            if (reference instanceof Reference.ToGeometry inline) {
                references.add(new Comparison.Target(GeometryCodec.readWkt(inline.wkt()), null, null, "", null));
            }
        }
        return references;
    }

    private Comparison.Target target(PhysicalEntity entity, Geometry place, @Nullable Integer foundBy) {
        String category = entity.categories().stream()
                .filter(own ->
                        foundBy == null || stage(foundBy).categories().stream().anyMatch(wanted -> wanted.selects(own)))
                .findFirst()
                .map(Category::path)
                .orElse("entity");
        return new Comparison.Target(
                place, entity.id(), entity.properties().displayName().orElse(null), category, foundBy);
    }

    private Resolution resolution() throws UnresolvableException, WorldUnavailableException {
        if (resolution == null) {
            resolution = world.resolve(descriptor, UnknownReferences.LEAVE_OUT, positions);
        }
        return resolution;
    }

    private Stage stage(int index) {
        return descriptor.stages().get(index);
    }

    private static String list(Collection<?> items) {
        return items.stream().limit(MAX_LISTED).map(Object::toString).collect(Collectors.joining(", "))
                + (items.size() > MAX_LISTED ? " and " + (items.size() - MAX_LISTED) + " more" : "");
    }
}
