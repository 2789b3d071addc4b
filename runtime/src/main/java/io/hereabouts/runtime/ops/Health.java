package io.hereabouts.runtime.ops;

import java.util.List;
import java.util.Locale;

/**
 * The result of a component's health check. Immutable.
 *
 * @param component what it is called, e.g. {@code router}
 * @param reasons why it is not healthy, a line each; empty if it is
 */
public record Health(String component, State state, List<String> reasons) {

    /** What is to be done about it. */
    public enum State {
        /** Nothing: it can do its work, though perhaps not at this moment. */
        LIVE,
        /** Nothing: it does its work. */
        READY,
        /** Wait, or remove the reason; then it recovers by itself. */
        NOT_READY,
        /** Start the process again: it will not recover. */
        DEAD;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public Health {
        reasons = List.copyOf(reasons);
        boolean healthy = state == State.LIVE || state == State.READY;
        if (healthy != reasons.isEmpty()) {
            throw new IllegalArgumentException(component + " is " + state + " for " + reasons.size() + " reasons");
        }
    }

    /** True if nothing is to be done. */
    public boolean isHealthy() {
        return reasons.isEmpty();
    }
}
