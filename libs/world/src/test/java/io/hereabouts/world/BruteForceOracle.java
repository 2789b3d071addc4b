package io.hereabouts.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Reference;
import io.hereabouts.model.neighborhood.Stage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKTReader;

/**
 * Resolves a descriptor directly by its definition: it compares every candidate with every reference, using
 * {@link OraclePairs}. It uses no index, no shortcut and none of the resolver's classes. Not thread-safe.
 */
final class BruteForceOracle {

    /**
     * The stage filters that the oracle supports, each with an equivalent predicate. A filter that reads a missing
     * property is false.
     */
    static final Map<String, Predicate<PhysicalEntity>> FILTERS = Map.of(
            "properties.tier == 'gold'", entity -> tier(entity).equals("gold"),
            "properties.tier != 'gold'", entity -> Set.of("silver", "bronze").contains(tier(entity)),
            "!has(properties.tier) || id.startsWith('e1')",
                    entity -> tier(entity).isEmpty() || entity.id().value().startsWith("e1"));

    private final Map<EntityId, PhysicalEntity> world = new TreeMap<>();
    private final OraclePairs pairs;

    /**
     * Creates an oracle with an empty world. {@code pairs} evaluates the relations between a candidate and a reference.
     */
    BruteForceOracle(OraclePairs pairs) {
        this.pairs = pairs;
    }

    void put(PhysicalEntity entity) {
        world.put(entity.id(), entity);
    }

    /** Returns all entities, ordered by id. */
    Collection<PhysicalEntity> entities() {
        return world.values();
    }

    /** Returns the entities that each stage of the descriptor selects. */
    List<Set<EntityId>> stages(NeighborhoodDescriptor descriptor) {
        List<Set<EntityId>> stages = new ArrayList<>();
        for (Stage stage : descriptor.stages()) {
            stages.add(stage(stage, stages));
        }
        return stages;
    }

    private Set<EntityId> stage(Stage stage, List<Set<EntityId>> earlier) {
        Set<EntityId> named = new HashSet<>();
        List<Geometry> references = new ArrayList<>();
        for (Reference reference : stage.references()) {
            if (reference instanceof Reference.ToEntity entity) {
                named.add(entity.id());
            } else {
                references.add(geometry(((Reference.ToGeometry) reference).wkt()));
            }
        }
        stage.from().forEach(i -> named.addAll(earlier.get(i)));
        named.forEach(id -> references.add(Objects.requireNonNull(world.get(id)).geometry()));

        Set<EntityId> found = new TreeSet<>();
        for (PhysicalEntity candidate : world.values()) {
            if (!named.contains(candidate.id())
                    && stage.categories().stream().anyMatch(candidate::isA)
                    && (stage.filter() == null
                            || Objects.requireNonNull(FILTERS.get(stage.filter()))
                                    .test(candidate))
                    && (!stage.isSpatial() || quantified(stage, candidate.geometry(), references))) {
                found.add(candidate.id());
            }
        }
        return found;
    }

    private static String tier(PhysicalEntity entity) {
        return entity.properties().values().getOrDefault("tier", "");
    }

    private boolean quantified(Stage stage, Geometry candidate, List<Geometry> references) {
        List<Boolean> each =
                references.stream().map(r -> holds(stage.where(), candidate, r)).toList();
        return switch (stage.match()) {
            case ANY -> each.contains(true);
            case ALL -> each.contains(true) && !each.contains(false);
            case NONE -> !each.contains(true) && !references.stream().allMatch(Geometry::isEmpty);
        };
    }

    private boolean holds(Condition condition, Geometry candidate, Geometry reference) {
        return condition.accept(new Condition.Visitor<>() {
            @Override
            public Boolean related(Condition.Related related) {
                return pairs.holds(related, candidate, reference);
            }

            @Override
            public Boolean and(Condition.And and) {
                return !and.all().stream().map(c -> c.accept(this)).toList().contains(false);
            }

            @Override
            public Boolean or(Condition.Or or) {
                return or.any().stream().map(c -> c.accept(this)).toList().contains(true);
            }

            @Override
            public Boolean not(Condition.Not not) {
                return !not.negated().accept(this);
            }
        });
    }

    private static Geometry geometry(String wkt) {
        try {
            return new WKTReader().read(wkt);
        } catch (ParseException e) {
            throw new AssertionError(e);
        }
    }
}
