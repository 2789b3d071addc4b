package io.hereabouts.rules;

import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import org.jspecify.annotations.Nullable;

/**
 * The neighborhood that a rule selects from the world model. Immutable.
 *
 * @param key the key of the document under which the rule is, such as {@code collections}
 * @param members the descriptor that an aggregate resolves for each selected entity; null for an aggregate with a
 *     collection, and for any other rule
 */
public record RuleNeighborhood(
        String key,
        String name,
        NeighborhoodDescriptor descriptor,
        @Nullable NeighborhoodDescriptor members) {

    static final String SUBSCRIPTIONS = "subscriptions";
    static final String AGGREGATES = "aggregates";

    public RuleNeighborhood(String key, String name, NeighborhoodDescriptor descriptor) {
        this(key, name, descriptor, null);
    }

    public boolean isAggregate() {
        return key.equals(AGGREGATES);
    }

    /** Returns whether each tracker keeps the members in memory. A named subscription is resolved only on demand. */
    public boolean isTracked() {
        return !key.equals(SUBSCRIPTIONS);
    }
}
