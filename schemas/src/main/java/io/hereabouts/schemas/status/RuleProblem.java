package io.hereabouts.schemas.status;

/**
 * The reason why a valid rule does not do what its author expects, as a tracker reports it in its
 * {@link TrackerStatus}, or an edge in its summary. Immutable.
 *
 * @param key the key of the document under which the rule is, such as {@code collections}
 * @param name the name of the rule; for a publish rule, its topic pattern
 * @param text a predicate whose subject is the rule, such as {@code has no geofences yet}
 */
public record RuleProblem(String key, String name, String text) {

    @Override
    public String toString() {
        return key + "." + name + " " + text;
    }
}
