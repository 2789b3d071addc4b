package io.hereabouts.model.neighborhood;

import io.hereabouts.model.entity.EntityId;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The definition of a neighborhood: a list of stages that select entities, and the stages whose results make up the
 * neighborhood. Immutable.
 *
 * <p>Create instances with {@link #canonical}. Descriptors that differ only in the order of keys, the notation of
 * numbers or the order of unordered lists are then equal, and have the same {@link #id()}.
 *
 * @param stages at least one stage. A stage can refer to earlier stages by index.
 * @param select the sorted indexes of the stages whose results make up the neighborhood; at least one
 */
public record NeighborhoodDescriptor(List<Stage> stages, List<Integer> select) {

    public NeighborhoodDescriptor {
        stages = List.copyOf(stages);
        select = List.copyOf(select);
    }

    /**
     * Returns the canonical descriptor for these stages. The caller must already have validated the arguments.
     *
     * @param select the indexes of the selected stages; an empty list selects all stages
     */
    public static NeighborhoodDescriptor canonical(List<Stage> stages, List<Integer> select) {
        return Canonical.of(stages, select);
    }

    /**
     * Returns the descriptor as JSON without white space and with keys in a fixed order. The {@link #id()} is the hash
     * of this text, and the text can be parsed as a descriptor again.
     */
    public String canonicalText() {
        return Canonical.text(this);
    }

    /** Returns the id of the neighborhood, which is the same for all descriptors with the same canonical text. */
    public NeighborhoodId id() {
        return NeighborhoodId.ofCanonical(canonicalText());
    }

    /**
     * Returns the moving stage, if there is one. A moving stage is always the last stage and the only selected stage.
     */
    public Optional<Stage> movingStage() {
        return Optional.of(stages.getLast()).filter(Stage::moving);
    }

    /**
     * Returns whether the descriptor ends in a moving stage without categories. Such a stage tests only the location,
     * so it accepts publications about any entity and publications without an entity.
     */
    public boolean takesAnyEntity() {
        return movingStage().filter(stage -> stage.categories().isEmpty()).isPresent();
    }

    /**
     * Returns the canonical descriptor in which a placeholder, such as <code>{id}</code>, is replaced in the entity ids
     * of all references. The value can change nothing but these ids.
     *
     * @throws IllegalArgumentException if a resulting id is invalid
     */
    public NeighborhoodDescriptor replaceInReferences(UnaryOperator<String> replace) {
        List<Stage> replaced = stages.stream()
                .map(stage -> new Stage(
                        stage.references().stream()
                                .map(reference -> reference instanceof Reference.ToEntity entity
                                        ? new Reference.ToEntity(EntityId.of(
                                                replace.apply(entity.id().value())))
                                        : reference)
                                .toList(),
                        stage.from(),
                        stage.categories(),
                        stage.filter(),
                        stage.where(),
                        stage.match(),
                        stage.moving()))
                .toList();
        return canonical(replaced, select);
    }

    /** Returns whether a {@link #canonicalText} has a moving stage, without parsing the text. */
    public static boolean isMoving(String text) {
        return text.startsWith("{") && text.contains(Canonical.MOVING);
    }

    /** Returns whether some stage in a {@link #canonicalText} has a stage filter, without parsing the text. */
    public static boolean hasFilter(String text) {
        return text.startsWith("{") && text.contains(Canonical.FILTER);
    }
}
