package io.hereabouts.world.explaining;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geometry.Nearest;
import io.hereabouts.model.geometry.PreparedReference;
import io.hereabouts.model.geometry.PreparedStage;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Relation;
import io.hereabouts.model.neighborhood.Stage;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * A comparison of one geometry with the references of a stage, whose result is explained in a sentence.
 *
 * <p>{@link PreparedStage} computes the result, as it does in a resolution. The sentence names one reference. If a
 * single reference decides the result, the sentence names such a reference. Otherwise it names the nearest reference.
 * Not thread-safe.
 */
final class Comparison {

    private static final int MAX_NAME_LENGTH = 60;

    /**
     * A reference of the stage, with the details that are needed to name it in a sentence.
     *
     * @param id the id of the entity; null for an inline geometry of the descriptor
     * @param name the entity's display name, if it has one
     * @param foundBy the index of the earlier stage that selected the entity; null if this stage lists the reference
     *     itself
     */
    record Target(
            Geometry geometry,
            @Nullable EntityId id,
            @Nullable String name,
            String category,
            @Nullable Integer foundBy) {}

    private final int index;
    private final Stage stage;
    private final List<Target> references;
    private final WorkBudget budget;

    /**
     * Creates a comparison for the stage with the given index.
     *
     * @param references the references of the stage; must not be empty
     */
    Comparison(int index, Stage stage, List<Target> references, WorkBudget budget) {
        this.index = index;
        this.stage = stage;
        this.references = references;
        this.budget = budget;
    }

    Finding of(String subject, Geometry candidate) {
        List<Geometry> geometries = references.stream().map(Target::geometry).toList();
        boolean holds = new PreparedStage(stage.where(), stage.match(), geometries).holds(candidate, budget);
        if (candidate.isEmpty()) {
            return new Finding(
                    holds,
                    subject + " has no geometry in the world model, so stage " + index
                            + " counts it as far from every reference"
                            + (holds ? "" : "; a moving stage would test the locations of its messages"));
        }
        Optional<Nearest> nearest = Nearest.to(candidate, geometries, budget);
        // The quantifier NONE requires the condition to be false for every reference.
        Condition wanted = stage.match() == Quantifier.NONE ? new Condition.Not(stage.where()) : stage.where();
        boolean ofEvery = stage.match() != Quantifier.ANY;
        Target closest = references.get(nearest.map(Nearest::index).orElse(0));
        Target named = holds == ofEvery || satisfies(candidate, closest, wanted) == holds
                ? closest
                : references.stream()
                        .filter(reference -> satisfies(candidate, reference, wanted) == holds)
                        .findFirst()
                        .orElse(closest);
        boolean isNearest = named.equals(closest);
        Optional<Nearest> measured = isNearest ? nearest : Nearest.to(candidate, List.of(named.geometry()), budget);
        if (measured.isEmpty()) {
            return new Finding(holds, subject + " is compared with " + label(named, false) + ", which has no geometry");
        }
        PairWording pair =
                new PairWording(candidate, named.geometry(), measured.get().metres(), budget);
        String fact = subject + " " + pair.fact(wanted) + " " + label(named, isNearest);
        String demand = pair.demand(wanted);
        if (references.size() > 1 && !holds && ofEvery) {
            demand += " (for every reference of stage " + index + ")";
        } else if (references.size() > 1 && !holds && !isDecidedByNearest(wanted)) {
            demand += ", and no other reference of stage " + index + " meets the condition";
        }
        return new Finding(holds, fact + demand);
    }

    private boolean satisfies(Geometry candidate, Target reference, Condition condition) {
        return new PreparedReference(reference.geometry()).satisfies(candidate, condition, budget);
    }

    /**
     * Returns true for conditions that depend only on distance. If the nearest reference fails such a condition, all
     * other references fail it too, so the explanation need not say so.
     */
    private static boolean isDecidedByNearest(Condition condition) {
        return condition instanceof Condition.Related related
                && (related.relation() == Relation.DWITHIN || related.relation() == Relation.INTERSECTS);
    }

    private String label(Target reference, boolean isNearest) {
        String article = isNearest && references.size() > 1 ? "the nearest " : "the ";
        if (reference.id() == null) {
            return article + reference.geometry().getGeometryType().toLowerCase(Locale.ROOT) + " in stage " + index;
        }
        String name = reference.name();
        String who = reference.id()
                + (name == null
                                || name.length() > MAX_NAME_LENGTH
                                || name.chars().anyMatch(Character::isISOControl)
                        ? ""
                        : " \"" + name + "\"");
        return reference.foundBy() == null
                ? article + "reference of stage " + index + " (" + who + ")"
                : article + reference.category().replaceFirst("/.*", "") + " of stage " + reference.foundBy() + " ("
                        + who + ")";
    }
}
