package io.hereabouts.model.topic;

/**
 * A valid MQTT topic filter (MQTT 5.0 §4.7). Levels are separated by {@code /}. The wildcard {@code +} matches one
 * level, and {@code #}, which must be the last level, matches all remaining levels. For a filter that may begin with
 * {@code $share/}, use {@link SubscribedFilter}. Immutable.
 *
 * @param value the text of the topic filter
 */
public record TopicFilter(String value) {

    /**
     * The maximum number of levels in a topic filter or topic name that an edge accepts. The limit exists because topic
     * trees are searched recursively.
     */
    public static final int MAX_LEVELS = 900;

    public TopicFilter {
        TopicSyntax.check(value, "topic filter");
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c != '+' && c != '#') {
                continue;
            }
            boolean alone =
                    (i == 0 || value.charAt(i - 1) == '/') && (i + 1 == value.length() || value.charAt(i + 1) == '/');
            if (!alone) {
                throw new IllegalArgumentException(
                        "topic filter has '" + c + "' at index " + i + ", but a wildcard must occupy a whole level");
            }
            if (c == '#' && i + 1 < value.length()) {
                throw new IllegalArgumentException("topic filter has '#' at index " + i + " before the last level");
            }
        }
    }

    /**
     * Parses a topic filter.
     *
     * @throws IllegalArgumentException if the topic filter is invalid; the message gives the index of a wrong character
     */
    public static TopicFilter parse(String value) {
        return new TopicFilter(value);
    }

    /** Returns the number of levels, which is at least 1. */
    public int levels() {
        return TopicSyntax.levels(value);
    }

    /**
     * Returns whether this filter matches the topic name. A filter that begins with a wildcard does not match a name
     * that begins with {@code $} (MQTT 5.0 §4.7.2). Takes linear time.
     */
    public boolean matches(TopicName name) {
        return matches(name.value());
    }

    /**
     * Returns whether this filter matches a topic name that the caller has already validated. This overload spares hot
     * paths the creation of a {@link TopicName}.
     */
    public boolean matches(String name) {
        String filter = value;
        if (name.charAt(0) == '$' && (filter.charAt(0) == '+' || filter.charAt(0) == '#')) {
            return false;
        }
        int f = 0;
        int n = 0;
        int filterEnd = filter.length();
        int nameEnd = name.length();
        while (f < filterEnd) {
            char c = filter.charAt(f);
            if (c == '#') {
                return true;
            }
            if (c == '+') {
                while (n < nameEnd && name.charAt(n) != '/') {
                    n++;
                }
                f++;
            } else if (n < nameEnd && name.charAt(n) == c) {
                f++;
                n++;
            } else {
                // The filter "a/#" also matches the name "a" (MQTT 5.0 §4.7.1.2).
                return n == nameEnd && c == '/' && f + 2 == filterEnd && filter.charAt(f + 1) == '#';
            }
        }
        return n == nameEnd;
    }

    @Override
    public String toString() {
        return value;
    }
}
