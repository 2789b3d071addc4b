package io.hereabouts.model.neighborhood;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A spatial relation, read as <em>candidate RELATION reference</em>: {@code WITHIN} means that the candidate lies
 * inside the reference. Most relations are those of OGC Simple Features (06-103r4 §6.1.15). {@code COVERS} and
 * {@code COVERED_BY} are the variants of {@code CONTAINS} and {@code WITHIN}, from PostGIS and JTS, that include the
 * boundary.
 */
public enum Relation {
    EQUALS("equals"),
    DISJOINT("disjoint"),
    INTERSECTS("intersects"),
    TOUCHES("touches"),
    CROSSES("crosses"),
    WITHIN("within"),
    CONTAINS("contains"),
    OVERLAPS("overlaps"),
    COVERS("covers"),
    COVERED_BY("coveredBy"),
    /** The geodesic distance on the WGS 84 ellipsoid is at most the condition's {@code distance}, in meters. */
    DWITHIN("dwithin"),
    /** The DE-9IM matrix of the candidate and the reference matches the condition's {@code pattern}. */
    RELATE("relate");

    private final String word;

    Relation(String word) {
        this.word = word;
    }

    /** Returns the relation's name in a canonical descriptor, such as {@code coveredBy}. */
    public String word() {
        return word;
    }

    /**
     * Returns the relation with this name, or empty if there is none. Ignores case and an {@code ST_} prefix, and
     * accepts {@code near} as an alias of {@code dwithin}.
     */
    public static Optional<Relation> byWord(String text) {
        String lower = text.toLowerCase(Locale.ROOT);
        String bare = lower.startsWith("st_") ? lower.substring(3) : lower;
        if (bare.equals("near")) {
            return Optional.of(DWITHIN);
        }
        return Arrays.stream(values())
                .filter(r -> r.word.toLowerCase(Locale.ROOT).equals(bare))
                .findFirst();
    }

    /** Returns the names of all relations, separated by commas, for error messages. */
    public static String words() {
        return Arrays.stream(values()).map(Relation::word).collect(Collectors.joining(", "));
    }
}
