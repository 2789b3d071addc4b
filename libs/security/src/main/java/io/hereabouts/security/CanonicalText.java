package io.hereabouts.security;

import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds a canonical text from a set of parts, as the input of a digest. The parts are sorted, deduplicated and
 * prefixed with their lengths, so two texts are equal exactly if their sets are equal. Stateless.
 */
final class CanonicalText {

    private CanonicalText() {}

    static String text(String kind, Stream<String> parts) {
        return parts.distinct()
                .sorted()
                .map(part -> part.length() + ":" + part)
                .collect(Collectors.joining("", kind + "(", ")"));
    }
}
