package io.hereabouts.edgeapi;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A readable report of the values that a publish rule derives from a message. A value that is not derived is null.
 * Immutable.
 *
 * @param rule the name of the first rule that matches
 * @param location the location as WKT
 * @param accuracy the accuracy in meters
 * @param time the time in the format of RFC 3339
 * @param missing for each value that could not be derived, the reason, by the name of that value
 * @param derived null unless the rule has {@code to}. Such a rule adds no values to the message itself.
 */
public record RuleReport(
        @Nullable String rule,
        @Nullable String entity,
        @Nullable String location,
        @Nullable Float accuracy,
        @Nullable String time,
        Map<String, String> missing,
        @Nullable DerivedReport derived) {

    public RuleReport {
        missing = Map.copyOf(missing);
    }

    /** Returns whether a rule matches, finds all its values, and leaves out no item. */
    public boolean succeeded() {
        return rule != null && missing.isEmpty() && (derived == null || derived.complete());
    }

    /** Formats the report with one line for each value. */
    public List<String> lines() {
        if (derived != null) {
            return Stream.concat(Stream.of(line("rule", rule)), derived.lines().stream())
                    .toList();
        }
        List<String> lines =
                new ArrayList<>(List.of(line("rule", rule), line("entity", entity), line("location", location)));
        if (location != null) {
            lines.add(line("accuracy", accuracy == null ? null : accuracy + " m"));
        }
        if (location != null || time != null || missing.containsKey("time")) {
            lines.add(line("time", time));
        }
        return lines;
    }

    private String line(String name, @Nullable String value) {
        String none = missing.containsKey(name) ? "none: " + missing.get(name) : "none";
        return String.format("%-9s %s", name, value == null ? none : value);
    }
}
