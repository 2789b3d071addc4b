package io.hereabouts.resolver.importing;

/**
 * How features become physical entities, whatever the format. Immutable.
 *
 * @param ids where an entity's id comes from
 * @param categories where its categories come from
 * @param duplicateIds what a second feature with the same id means
 * @param repair whether invalid geometries are repaired, as far as possible, and not refused
 * @param moving whether a feature without geometry is a moving entity, and not refused
 */
public record ImportRules(
        IdRule ids, CategoryRule categories, DuplicateIds duplicateIds, boolean repair, boolean moving) {

    /** Without moving entities. */
    public ImportRules(IdRule ids, CategoryRule categories, DuplicateIds duplicateIds, boolean repair) {
        this(ids, categories, duplicateIds, repair, false);
    }

    /** Without repairs. */
    public ImportRules(IdRule ids, CategoryRule categories, DuplicateIds duplicateIds) {
        this(ids, categories, duplicateIds, false);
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
