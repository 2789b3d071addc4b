package io.hereabouts.resolver.importing;

import org.jspecify.annotations.Nullable;

/**
 * How features become physical entities, whatever the format. Immutable.
 *
 * @param ids where an entity's id comes from
 * @param categories where its categories come from
 * @param duplicateIds what a second feature with the same id means
 * @param repair whether invalid geometries are repaired, as far as possible, and not refused
 * @param moving whether a feature without geometry is a moving entity, and not refused
 * @param nameProperty the property or column that is copied to the property {@code name}; null for none
 * @param limitComplexity whether a geometry is refused if validating it would take far longer than reading it
 */
public record ImportRules(
        IdRule ids,
        CategoryRule categories,
        DuplicateIds duplicateIds,
        boolean repair,
        boolean moving,
        @Nullable String nameProperty,
        boolean limitComplexity) {

    /** Without a property for names, and for geometries of any complexity. */
    public ImportRules(IdRule ids, CategoryRule categories, DuplicateIds duplicateIds, boolean repair, boolean moving) {
        this(ids, categories, duplicateIds, repair, moving, null, false);
    }

    /** Without moving entities. */
    public ImportRules(IdRule ids, CategoryRule categories, DuplicateIds duplicateIds, boolean repair) {
        this(ids, categories, duplicateIds, repair, false);
    }

    /** Without repairs. */
    public ImportRules(IdRule ids, CategoryRule categories, DuplicateIds duplicateIds) {
        this(ids, categories, duplicateIds, false);
    }

    /** Returns these rules with another source of categories. */
    public ImportRules withCategories(CategoryRule others) {
        return new ImportRules(ids, others, duplicateIds, repair, moving, nameProperty, limitComplexity);
    }

    /** Returns these rules for a file that has come over the network. */
    public ImportRules withLimitedComplexity() {
        return new ImportRules(ids, categories, duplicateIds, repair, moving, nameProperty, true);
    }

    /** What a second feature with the same id in a file means. */
    public enum DuplicateIds {
        /** It is read as well and replaces the first. */
        LAST_WINS,
        /** It is skipped. */
        FIRST_WINS,
        /** It is bad. */
        REFUSE
    }
}
