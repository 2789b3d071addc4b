package io.hereabouts.edgeapi;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A readable report of the publications that a publish rule with {@code to} derives from a message. Immutable.
 *
 * @param count the number of derived publications
 * @param publications the first {@link #MAX_LISTED} of them, in the order in which they are published
 * @param leftOut the number of items that give no publication; 1 if the whole message gives none because of a problem
 * @param problems the first {@link #MAX_LISTED} reasons for that, each with the index of its item
 * @param complete whether no item lacks a value. Absent fields do not count, because many are optional.
 */
public record DerivedReport(
        int count, List<Publication> publications, int leftOut, List<String> problems, boolean complete) {

    public static final int MAX_LISTED = 20;

    /**
     * A derived publication. A value that the rule does not read is null.
     *
     * @param item the position of its item in the list of {@code each}, from 0; null without {@code each}
     * @param time the time in the format of RFC 3339
     * @param payload JSON, which is shortened if it is long
     * @param missing the values and fields that were left out, each with the reason
     */
    public record Publication(
            @Nullable Integer item,
            String topic,
            @Nullable String entity,
            @Nullable String location,
            @Nullable String time,
            String payload,
            List<String> missing) {}

    /** Formats the report with one line for each value, and an empty line before each publication. */
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        String listed = count > publications.size() ? "; the first " + publications.size() + " follow" : "";
        lines.add("derived   " + count + ", besides the unchanged message" + listed);
        problems.forEach(problem -> lines.add("left out  " + problem));
        if (leftOut > problems.size()) {
            lines.add("left out  " + leftOut + " items in all");
        }
        for (Publication one : publications) {
            lines.add("");
            lines.add("topic     " + one.topic() + (one.item() == null ? "" : " (item " + one.item() + ")"));
            lines.add("entity    " + Objects.requireNonNullElse(one.entity(), "none"));
            lines.add("location  " + Objects.requireNonNullElse(one.location(), "none"));
            lines.add("time      " + Objects.requireNonNullElse(one.time(), "none"));
            lines.add("payload   " + one.payload());
            one.missing().forEach(reason -> lines.add("missing   " + reason));
        }
        return lines;
    }
}
