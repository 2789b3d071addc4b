package io.hereabouts.schemas.ops;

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

    /** A check that is dead if any of these is, and not ready for all of their reasons. */
    static HealthCheck allOf(List<? extends HealthCheck> checks) {
        return new HealthCheck() {
            @Override
            public Optional<String> dead() {
                return checks.stream().flatMap(check -> check.dead().stream()).findFirst();
            }

            @Override
            public List<String> notReady() {
                return checks.stream()
                        .flatMap(check -> check.notReady().stream())
                        .toList();
            }
        };
    }
}
