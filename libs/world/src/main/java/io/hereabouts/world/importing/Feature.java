package io.hereabouts.world.importing;

import io.hereabouts.model.entity.PhysicalEntity;
import org.jspecify.annotations.Nullable;

/**
 * The result of applying the import rules to one feature of a file: an entity, an invalid feature or a skipped feature.
 */
public sealed interface Feature {

    /**
     * Returns the position in the file for use in messages, such as {@code feature 17 (line 212)} or {@code line 3}.
     */
    String position();

    /**
     * A feature that was converted to a physical entity.
     *
     * @param repaired a description of the defect if the geometry was repaired, or else null
     * @param duplicate true if an earlier feature of the file had the same id; this entity replaces the earlier one
     */
    record Entity(
            String position,
            PhysicalEntity entity,
            @Nullable String repaired,
            boolean duplicate) implements Feature {}

    /**
     * A feature that is rejected because it is invalid.
     *
     * @param id the entity id, or null if it could not be determined
     * @param incomplete true if the feature refers to something that is not in the file, such as a node of an
     *     OpenStreetMap way
     * @param repairable true if the geometry has a defect that {@link ImportRules#repair} would try to repair
     * @param reason a human-readable description of the defect
     */
    record Bad(String position, @Nullable String id, boolean incomplete, boolean repairable, String reason)
            implements Feature {

        /** Creates a rejected feature that a repair cannot help. */
        public Bad(String position, @Nullable String id, boolean incomplete, String reason) {
            this(position, id, incomplete, false, reason);
        }
    }

    /**
     * A feature that the import rules exclude, for example because it has no category. Skipping is not an error.
     *
     * @param id the entity id, or null if it could not be determined
     * @param reason a human-readable reason
     */
    record Skipped(String position, @Nullable String id, String reason) implements Feature {}
}
