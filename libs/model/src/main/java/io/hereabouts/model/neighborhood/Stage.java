package io.hereabouts.model.neighborhood;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One step of a neighborhood descriptor, which selects a set of entities. Immutable.
 *
 * <p>The candidates are the entities in {@code categories} that pass {@code filter}. The stage selects each candidate
 * that satisfies {@code where} for any, all or none of the references, as {@code match} specifies. The references
 * themselves are never selected. A stage that is not {@linkplain #isSpatial spatial} selects all its candidates.
 *
 * @param references the entities and geometries that the stage lists itself
 * @param from the indexes of earlier stages, whose results are additional references
 * @param categories a candidate must be in at least one of these categories. Only a moving stage may have none.
 * @param filter a valid CEL expression over an entity's {@code id} and {@code properties}; null if all entities pass
 * @param moving whether {@code where} tests the location of each publication instead of an entity's geometry
 */
public record Stage(
        List<Reference> references,
        List<Integer> from,
        List<Category> categories,
        @Nullable String filter,
        Condition where,
        Quantifier match,
        boolean moving) {

    public Stage {
        references = List.copyOf(references);
        from = List.copyOf(from);
        categories = List.copyOf(categories);
    }

    /** Creates a stage that has no filter and is not moving. */
    public Stage(
            List<Reference> references,
            List<Integer> from,
            List<Category> categories,
            Condition where,
            Quantifier match) {
        this(references, from, categories, null, where, match, false);
    }

    /**
     * Returns whether the stage has {@code references} or {@code from}. If it has neither, {@code where} and
     * {@code match} are ignored.
     */
    public boolean isSpatial() {
        return !references.isEmpty() || !from.isEmpty();
    }

    /** Returns the ids of the entities in {@link #references}, in the same order. Inline geometries are skipped. */
    public List<EntityId> named() {
        List<EntityId> named = new ArrayList<>();
        for (Reference reference : references) {
            if (reference instanceof Reference.ToEntity entity) {
                named.add(entity.id());
            }
        }
        return named;
    }
}
