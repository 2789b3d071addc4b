package io.hereabouts.runtime.ops;

import java.util.List;
import java.util.Optional;

/** The liveness and readiness of a component. Thread-safe; no result is cached. */
public interface HealthCheck {

    /** Liveness: why it can never do its work again in this process; empty as long as it can. Answers at once. */
    Optional<String> dead();

    /**
     * Readiness: why it does not do its work now, a line each; empty if it does. May ask others and take a few seconds.
     */
    List<String> notReady();
}
