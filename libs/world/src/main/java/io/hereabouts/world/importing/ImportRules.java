package io.hereabouts.world.importing;

import org.jspecify.annotations.Nullable;

/**
 * The rules that turn the features of a file into physical entities, independent of the file format. Immutable.
 *
 * @param ids the rule that derives the entity id
 * @param categories the rule that derives the categories
 * @param duplicateIds how to handle a feature whose id occurred earlier in the file
 * @param repair true to repair invalid geometries where possible, false to reject them
 * @param moving true to import a feature without a geometry as a moving entity, false to reject it
 * @param nameProperty the property or column that is copied to the property {@code name}, or null for none
 * @param limitComplexity true to reject input that takes far more time or memory than its size suggests
 */
public record ImportRules(
        IdRule ids,
        CategoryRule categories,
        DuplicateIds duplicateIds,
        boolean repair,
        boolean moving,
        @Nullable String nameProperty,
        boolean limitComplexity) {

    /** Creates rules that copy no property to {@code name}, and accept geometries of any complexity. */
    public ImportRules(IdRule ids, CategoryRule categories, DuplicateIds duplicateIds, boolean repair, boolean moving) {
        this(ids, categories, duplicateIds, repair, moving, null, false);
    }

    /** Creates rules that reject features without a geometry. */
    public ImportRules(IdRule ids, CategoryRule categories, DuplicateIds duplicateIds, boolean repair) {
        this(ids, categories, duplicateIds, repair, false);
    }

    /** Creates rules that reject features with an invalid geometry or without a geometry. */
    public ImportRules(IdRule ids, CategoryRule categories, DuplicateIds duplicateIds) {
        this(ids, categories, duplicateIds, false);
    }

    public ImportRules withIds(IdRule other) {
        return new ImportRules(other, categories, duplicateIds, repair, moving, nameProperty, limitComplexity);
    }

    public ImportRules withCategories(CategoryRule others) {
        return new ImportRules(ids, others, duplicateIds, repair, moving, nameProperty, limitComplexity);
    }

    /**
     * Returns a copy of these rules that rejects geometries which are too expensive to validate. Use it for uploaded
     * files.
     */
    public ImportRules withLimitedComplexity() {
        return new ImportRules(ids, categories, duplicateIds, repair, moving, nameProperty, true);
    }

    /** The handling of a feature whose id occurred earlier in the same file. */
    public enum DuplicateIds {
        /** The later feature replaces the earlier feature. */
        LAST_WINS,
        /** The later feature is skipped. */
        FIRST_WINS,
        /** The later feature is rejected as invalid. */
        REFUSE
    }
}
