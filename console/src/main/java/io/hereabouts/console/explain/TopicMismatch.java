package io.hereabouts.console.explain;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicName;

/** Explains why a topic filter does not match a topic name (MQTT 5.0 §4.7). */
final class TopicMismatch {

    private TopicMismatch() {}

    /**
     * Describes the first difference, such as {@code level 2 is "bus", not "tram"}.
     *
     * @param filter must not match {@code name}
     */
    static String describe(TopicFilter filter, TopicName name) {
        String[] wanted = filter.value().split("/", -1);
        String[] found = name.value().split("/", -1);
        if (name.value().startsWith("$") && (wanted[0].equals("+") || wanted[0].equals("#"))) {
            return "a wildcard does not match a first level that begins with $";
        }
        for (int i = 0; i < Math.min(wanted.length, found.length); i++) {
            if (!wanted[i].equals("+") && !wanted[i].equals(found[i])) {
                return "level " + (i + 1) + " is \"" + found[i] + "\", not \"" + wanted[i] + "\"";
            }
        }
        boolean isOpen = wanted[wanted.length - 1].equals("#");
        return "the topic name has " + found.length + (found.length == 1 ? " level" : " levels")
                + ", and the topic filter needs " + (isOpen ? "at least " + (wanted.length - 1) : wanted.length);
    }
}
