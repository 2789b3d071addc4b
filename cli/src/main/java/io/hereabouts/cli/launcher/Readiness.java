package io.hereabouts.cli.launcher;

import io.hereabouts.runtime.ops.HealthCheck;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Waits for a component that has been started to become ready. */
final class Readiness {

    private static final Duration POLL = Duration.ofMillis(50);

    /** The time after which the reasons for waiting are reported. A shorter wait produces no output. */
    private static final Duration REPORT_AFTER = Duration.ofSeconds(1);

    private Readiness() {}

    /**
     * Returns an empty list as soon as the component is ready. After the timeout, returns why it is not ready.
     *
     * @param waits receives the reasons for the wait whenever they change
     * @throws IllegalStateException if the component has died
     */
    static List<String> await(HealthCheck check, Duration timeout, Consumer<String> waits) throws InterruptedException {
        long begin = System.nanoTime();
        List<String> reported = List.of();
        for (List<String> reasons = check.notReady(); !reasons.isEmpty(); reasons = check.notReady()) {
            if (check.dead().isPresent()) {
                throw new IllegalStateException(check.dead().get());
            }
            Duration waited = Duration.ofNanos(System.nanoTime() - begin);
            if (waited.compareTo(timeout) > 0) {
                return reasons;
            }
            if (waited.compareTo(REPORT_AFTER) > 0 && !reasons.equals(reported)) {
                reasons.forEach(waits);
                reported = reasons;
            }
            TimeUnit.MILLISECONDS.sleep(POLL.toMillis());
        }
        return List.of();
    }
}
