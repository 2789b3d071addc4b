package io.hereabouts.runtime.ops;

import java.util.List;
import java.util.Locale;

/**
 * The result of a component's health check. Immutable.
 *
 * @param component the name of the component, such as {@code router}
 * @param reasons the reasons why the component is not healthy, one line each; empty if it is healthy
 */
public record Health(String component, State state, List<String> reasons) {

    /** The outcome of a liveness check or a readiness check. */
    public enum State {
        /**
         * The liveness check has passed: the component needs no restart, although it may not be ready at the moment.
         */
        LIVE,
        /** The readiness check has passed: the component is doing its work. */
        READY,
        /** The component is not doing its work, but recovers without a restart once the cause is gone. */
        NOT_READY,
        /** The component cannot recover, so the process must be restarted. */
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

    /** Returns whether the check has passed, which means that the state is {@code LIVE} or {@code READY}. */
    public boolean isHealthy() {
        return reasons.isEmpty();
    }
}
