package io.hereabouts.model.interest;

/**
 * The id of an edge, the process that MQTT clients connect to. Immutable.
 *
 * @param value 1 to 64 characters from {@code a-z A-Z 0-9 . _ -}, so that the id can be the suffix of a Kafka topic's
 *     name
 */
public record EdgeId(String value) implements Comparable<EdgeId> {

    private static final int MAX_LENGTH = 64;

    public EdgeId {
        if (!isName(value)) {
            throw new IllegalArgumentException("edge id '" + value + "' is not 1 to 64 of a-z A-Z 0-9 . _ -");
        }
    }

    /**
     * Checks the syntax of an id. A regular expression would be too slow: a starting router creates millions of ids.
     */
    private static boolean isName(String value) {
        if (value.isEmpty() || value.length() > MAX_LENGTH) {
            return false;
        }
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            boolean isLetter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
            boolean isOther = (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
            if (!isLetter && !isOther) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns the edge id with this text.
     *
     * @throws IllegalArgumentException if the text is not a valid edge id
     */
    public static EdgeId of(String value) {
        return new EdgeId(value);
    }

    @Override
    public int compareTo(EdgeId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value;
    }
}
