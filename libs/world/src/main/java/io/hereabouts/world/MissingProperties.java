package io.hereabouts.world;

import io.hereabouts.model.text.Spelling;
import java.util.HashSet;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds a property that a stage's filter reads but that none of the stage's candidates has. Such a property is usually
 * misspelled. Not thread-safe.
 */
final class MissingProperties {

    /** Bounds the memory and the time for a suggestion. */
    private static final int MAX_NAMES = 1_000;

    private static final int MAX_NAME_LENGTH = 100;

    private final NavigableSet<String> missing;
    private final Set<String> existing = new HashSet<>();
    private boolean hasCandidates;

    /** @param read the names of the properties that the filter reads */
    MissingProperties(Set<String> read) {
        this.missing = new TreeSet<>(read);
        missing.removeIf(name -> name.length() > MAX_NAME_LENGTH);
    }

    /** Records the property names of one candidate. */
    void add(Set<String> names) {
        hasCandidates = true;
        missing.removeIf(names::contains);
        if (!missing.isEmpty() && existing.size() < MAX_NAMES) {
            names.stream().limit(MAX_NAMES).forEach(existing::add);
        }
    }

    /** Returns a warning about the first missing property, or empty if none is missing or there was no candidate. */
    Optional<String> warning(int stage) {
        if (missing.isEmpty() || !hasCandidates) {
            return Optional.empty();
        }
        String name = missing.first();
        return Optional.of("no candidate of stage " + stage + " has the property '" + name + "'"
                + Spelling.didYouMean(Spelling.nearest(name, new TreeSet<>(existing), Math.min(2, name.length() / 2))));
    }
}
