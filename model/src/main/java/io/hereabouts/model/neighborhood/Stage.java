package io.hereabouts.model.neighborhood;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One step of a neighborhood: the entities of {@code categories} that pass {@code filter}, and for which {@code match}
 * of the references satisfy {@code where}, minus the references themselves. A stage that is not
 * {@linkplain #isSpatial spatial} selects by categories and filter alone. Immutable.
 *
 * @param references references of its own
 * @param from indexes of earlier stages whose results are references too
 * @param categories several mean OR; at least one, unless it is moving
 * @param filter a valid CEL expression over an entity's {@code id} and {@code properties}; null if all entities pass
 * @param moving whether {@code where} tests the location of each publication in place of an entity's geometry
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

    /** Whether the stage has {@code references} or {@code from}. If not, {@code where} and {@code match} are unused. */
    public boolean isSpatial() {
        return !references.isEmpty() || !from.isEmpty();
    }

    /** The entities among its own references, in their order. */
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
