package io.hereabouts.runtime.ops;

import java.util.List;
import java.util.Optional;

/**
 * The liveness check and the readiness check of a component. Implementations must be thread-safe, and must not cache
 * their results.
 */
public interface HealthCheck {

    /**
     * Checks liveness. Returns the reason why the component cannot work again unless the process is restarted, or empty
     * if it is alive. Must not block.
     */
    Optional<String> dead();

    /**
     * Checks readiness. Returns the reasons why the component is not doing its work at the moment, one line each, or an
     * empty list if it is ready. May contact other services, and block for a few seconds.
     */
    List<String> notReady();
}
