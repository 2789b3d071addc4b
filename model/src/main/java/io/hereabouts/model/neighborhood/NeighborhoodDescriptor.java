package io.hereabouts.model.neighborhood;

import java.util.List;
import java.util.Optional;

/**
 * A neighborhood as a subscriber describes it: stages, and which of them enter the result. Make one with
 * {@link #canonical}: then descriptors that differ only in key order, number form or the order of set-like lists are
 * equal and have the same {@link #id()}. Immutable.
 *
 * @param stages at least one; a stage refers to earlier ones by index
 * @param select indexes of the stages that enter the neighborhood, sorted, at least one
 */
public record NeighborhoodDescriptor(List<Stage> stages, List<Integer> select) {

    public NeighborhoodDescriptor {
        stages = List.copyOf(stages);
        select = List.copyOf(select);
    }

    /** The canonical descriptor with the meaning of these stages. Its inputs must already be checked. */
    public static NeighborhoodDescriptor canonical(List<Stage> stages, List<Integer> select) {
        return Canonical.of(stages, select);
    }

    /**
     * JSON without white space, keys in fixed order: what the identity is computed from, and a valid descriptor itself.
     */
    public String canonicalText() {
        return Canonical.text(this);
    }

    /** The identity: equal for descriptors that are the same neighborhood. */
    public NeighborhoodId id() {
        return NeighborhoodId.ofCanonical(canonicalText());
    }

    /** The moving stage, if there is one: it is the last, and the only one that is selected. */
    public Optional<Stage> movingStage() {
        return Optional.of(stages.get(stages.size() - 1)).filter(Stage::moving);
    }

    /** Whether it ends in a moving stage without categories, which takes publications about any entity, or none. */
    public boolean takesAnyEntity() {
        return movingStage().filter(stage -> stage.categories().isEmpty()).isPresent();
    }

    /** Whether this is the {@link #canonicalText} of a descriptor with a moving stage. */
    public static boolean isMoving(String text) {
        return text.startsWith("{") && text.contains(Canonical.MOVING);
    }

    /** Whether this is the {@link #canonicalText} of a descriptor in which some stage has a filter. */
    public static boolean hasFilter(String text) {
        return text.startsWith("{") && text.contains(Canonical.FILTER);
    }
}
