package io.hereabouts.rules;

import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;

/**
 * The neighborhood that a rule selects from the world model. Immutable.
 *
 * @param key the key of the document under which the rule is, such as {@code collections}
 */
public record RuleNeighborhood(String key, String name, NeighborhoodDescriptor descriptor) {

    static final String SUBSCRIPTIONS = "subscriptions";

    /** Returns whether each tracker keeps the members in memory. A named subscription is resolved only on demand. */
    public boolean isTracked() {
        return !key.equals(SUBSCRIPTIONS);
    }
}
