package io.hereabouts.model.topic;

/**
 * A valid MQTT topic name (MQTT 5.0 §4.7): 1 to 65,535 bytes of UTF-8 without wildcards and U+0000. It has at most
 * {@link TopicFilter#MAX_LEVELS} levels. Immutable.
 *
 * @param value the text of the topic name
 */
public record TopicName(String value) {

    /** The prefix of the topics of named subscriptions. Publishing to a topic with this prefix is not allowed. */
    public static final String NAMED = "hereabouts/in/";

    public TopicName {
        TopicSyntax.check(value, "topic name");
        if (value.length() >= TopicFilter.MAX_LEVELS && TopicSyntax.levels(value) > TopicFilter.MAX_LEVELS) {
            throw new IllegalArgumentException(
                    "topic name has " + TopicSyntax.levels(value) + " levels, the limit is " + TopicFilter.MAX_LEVELS);
        }
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c == '+' || c == '#') {
                throw new IllegalArgumentException("topic name has wildcard '" + c + "' at index " + i);
            }
        }
    }

    /**
     * Parses a topic name.
     *
     * @throws IllegalArgumentException if the topic name is invalid; the message gives the index of a wrong character
     */
    public static TopicName parse(String value) {
        return new TopicName(value);
    }

    /**
     * Returns whether the name begins with {@code $}, as {@code $SYS/uptime} does. A wildcard in the first level does
     * not match such a name (MQTT 5.0 §4.7.2).
     */
    public boolean isReserved() {
        return value.charAt(0) == '$';
    }

    @Override
    public String toString() {
        return value;
    }
}
