package io.hereabouts.schemas.descriptor;

/**
 * How edges and resolvers agree on <em>moving references</em>: entities that a descriptor names, and that have no
 * geometry in the world model. Stateless.
 *
 * <p>A neighborhood that follows such an entity reveals its position, but an edge cannot tell from a descriptor whether
 * a reference moves. A resolver therefore never uses positions for a descriptor as a client has sent it, and reports a
 * moving reference instead. If the client may learn positions, its edge then requests the {@linkplain #mark marked}
 * descriptor, which is another neighborhood with another id. Clients cannot send a marked descriptor.
 */
public final class MovingReferences {

    /**
     * The words that follow "entity 'bus/7' has no geometry" in a resolver's refusal or warning for an unmarked
     * descriptor. Edges recognize these words, so they must be the same in all releases.
     */
    public static final String NOT_FOLLOWED = ", and the subscription does not follow its position";

    // A canonical descriptor ends in "]}", so it never ends like this.
    private static final String MARK = ",\"positions\":true}";

    private MovingReferences() {}

    /** Returns the text with which an edge asks a resolver to place the moving references of a canonical descriptor. */
    public static String mark(String descriptor) {
        return descriptor.substring(0, descriptor.length() - 1) + MARK;
    }

    public static boolean isMarked(String text) {
        return text.endsWith(MARK);
    }

    /** Reverses {@link #mark}. Returns any other text unchanged. */
    public static String unmark(String text) {
        return isMarked(text) ? text.substring(0, text.length() - MARK.length()) + "}" : text;
    }

    /** Returns whether a resolver's refusal or warning says that an unmarked descriptor has a moving reference. */
    public static boolean areReportedIn(String text) {
        return text.contains(NOT_FOLLOWED);
    }
}
