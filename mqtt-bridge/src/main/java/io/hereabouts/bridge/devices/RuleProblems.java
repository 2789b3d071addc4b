package io.hereabouts.bridge.devices;

import org.jspecify.annotations.Nullable;

/** The items that publish rules have left out on this edge. Thread-safe. */
public final class RuleProblems {

    /**
     * Records that a rule has left out items of a message.
     *
     * @param pattern the {@code topic} of the rule
     * @param index the position of the first such item, from 0; null if the problem concerns the whole message
     */
    public void add(String pattern, String topic, String client, @Nullable Integer index, int items, String reason) {}
}
