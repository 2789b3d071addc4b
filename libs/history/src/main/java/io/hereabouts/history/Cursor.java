package io.hereabouts.history;

import io.hereabouts.model.text.Timestamps;
import java.time.Instant;
import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The position of an item in a list that is ordered by time. The next page begins after that position. Immutable.
 *
 * @param sequence orders the items that have the same time
 */
public record Cursor(Instant time, long sequence) implements Comparable<Cursor> {

    private static final Pattern TEXT = Pattern.compile("(-?\\d{1,15})_(\\d{1,18})");
    private static final Comparator<Cursor> ORDER =
            Comparator.comparing(Cursor::time).thenComparingLong(Cursor::sequence);

    /**
     * Parses a result of {@link #toString}.
     *
     * @throws IllegalArgumentException if the text is not such a result
     */
    public static Cursor parse(String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches()
                || Timestamps.inRange(Long.parseLong(parts.group(1))).isEmpty()) {
            throw new IllegalArgumentException("expected the value of 'next' from the previous page");
        }
        return new Cursor(Instant.ofEpochMilli(Long.parseLong(parts.group(1))), Long.parseLong(parts.group(2)));
    }

    @Override
    public int compareTo(Cursor other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return time.toEpochMilli() + "_" + sequence;
    }
}
