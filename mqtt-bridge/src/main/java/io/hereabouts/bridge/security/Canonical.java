package io.hereabouts.bridge.security;

import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds texts that are equal exactly if their parts are: the parts are sorted, without duplicates, each with its
 * length before it. The text is the same on every JVM. Stateless.
 */
final class Canonical {

    private Canonical() {}

    /** @param parts their order does not matter */
    static String text(String kind, Stream<String> parts) {
        return parts.distinct()
                .sorted()
                .map(part -> part.length() + ":" + part)
                .collect(Collectors.joining("", kind + "(", ")"));
    }
}
