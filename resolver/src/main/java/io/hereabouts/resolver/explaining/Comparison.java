package io.hereabouts.resolver.explaining;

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
 * Compares a geometry with the references of a stage, and describes the result. {@link PreparedStage} decides, as in a
 * resolution. The reason then names one reference: a reference that has decided the outcome alone if there is one, and
 * otherwise the nearest. For one thread.
 */
final class Comparison {

    private static final int MAX_NAME_LENGTH = 60;

    /**
     * A reference of the stage.
     *
     * @param id null for a geometry that is written in the descriptor
     * @param name the entity's display name
     * @param foundBy the index of the earlier stage that has selected the entity; null if the stage names it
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

    /** @param references at least one */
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
        // NONE demands of every reference that the condition is false.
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

    /** Whether it goes without saying that no other reference meets a condition that the nearest one fails. */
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
