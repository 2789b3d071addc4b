package io.hereabouts.cli.common;

/** Numbers with their nouns. No state. */
public final class Plural {

    private Plural() {}

    /** {@code 1 delivery}, {@code 2 deliveries}. */
    public static String of(long count, String singular, String plural) {
        return count + " " + (count == 1 ? singular : plural);
    }

    /** {@code 1 entity}, {@code 2 entities}. */
    public static String entities(long count) {
        return of(count, "entity", "entities");
    }
}
