package io.hereabouts.runtime.http;

import io.hereabouts.model.text.Spelling;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The query parameters that one HTTP route accepts. Any other parameter is rejected, because silently ignoring a
 * misspelled parameter would give the client a result that it did not ask for. Immutable.
 *
 * @param names the accepted names, in the order in which an error message lists them
 * @param repeatable the names that may occur more than once in a query
 */
public record QueryParameters(List<String> names, Set<String> repeatable) {

    public static final QueryParameters NONE = of(List.of());

    private static final int MAX_EDITS = 2;

    public QueryParameters {
        names = List.copyOf(names);
        repeatable = Set.copyOf(repeatable);
    }

    /** Returns a set of accepted parameters in which each name may occur at most once. */
    public static QueryParameters of(Collection<String> names) {
        return new QueryParameters(List.copyOf(names), Set.of());
    }

    /**
     * Returns the first value of each parameter in a query. A parameter without {@code =} has an empty value.
     *
     * @param query the part of a URL after {@code ?}, percent-encoded; null if the URL has none
     * @throws HttpStatusException 400 if a parameter is unknown, repeated, or not correctly percent-encoded
     */
    public Map<String, String> parse(@Nullable String query) {
        Map<String, String> first = new HashMap<>();
        split(query).forEach((name, values) -> {
            if (!names.contains(name)) {
                throw unknown("parameter", name, names);
            }
            if (values.size() > 1 && !repeatable.contains(name)) {
                throw new HttpStatusException(400, name + ": is repeated, expected one value");
            }
            first.put(name, values.get(0));
        });
        return first;
    }

    /**
     * Returns all values of each parameter in a query or a form, in the order in which they occur.
     *
     * @throws HttpStatusException 400 if a parameter is not correctly percent-encoded
     */
    public static Map<String, List<String>> split(@Nullable String query) {
        Map<String, List<String>> values = new LinkedHashMap<>();
        for (String parameter : Objects.requireNonNullElse(query, "").split("&", -1)) {
            if (!parameter.isEmpty()) {
                String[] parts = parameter.split("=", 2);
                String name = decode("query", parts[0]);
                values.computeIfAbsent(name, _ -> new ArrayList<>())
                        .add(parts.length == 2 ? decode(name, parts[1]) : "");
            }
        }
        return values;
    }

    /**
     * Returns the exception with status 400 for an unknown name in a request. Its message lists the known names, and
     * suggests a name with a similar spelling.
     *
     * @param kind the word by which the message calls the name, such as "parameter" or "field"
     */
    public static HttpStatusException unknown(String kind, String name, Collection<String> known) {
        String expected = known.isEmpty() ? "none" : "one of " + String.join(", ", known);
        String suggestion = Spelling.nearest(name, known, Math.min(MAX_EDITS, name.length() / 2))
                .map(meant -> "; did you mean " + meant + "?")
                .orElse("");
        return new HttpStatusException(400, name + ": unknown " + kind + ", expected " + expected + suggestion);
    }

    private static String decode(String name, String text) {
        try {
            return URLDecoder.decode(text, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(400, name + ": has a % without two hexadecimal digits; write % as %25");
        }
    }
}
