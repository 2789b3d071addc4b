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
     * Begins a resolver's refusal or warning that reports a moving reference. No other text begins like this.
     */
    private static final String REPORT = "[moving-reference] ";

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

    /** Flags a refusal or warning as a report that an unmarked descriptor has a moving reference. */
    public static String report(String text) {
        return REPORT + text;
    }

    /** Returns whether a resolver's refusal or warning is a {@link #report}. */
    public static boolean areReportedIn(String text) {
        return text.startsWith(REPORT);
    }

    /** Returns a resolver's refusal or warning as a client should see it, without the flag of a {@link #report}. */
    public static String withoutFlag(String text) {
        return areReportedIn(text) ? text.substring(REPORT.length()) : text;
    }
}
