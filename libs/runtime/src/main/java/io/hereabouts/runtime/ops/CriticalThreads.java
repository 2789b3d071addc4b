package io.hereabouts.runtime.ops;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the death of a thread without which the process would do only part of its work, such as the reader of a Kafka
 * topic. The {@code hereabouts} command then exits, so that its supervisor restarts it. Thread-safe.
 */
public final class CriticalThreads {
    private static final Logger LOG = LoggerFactory.getLogger(CriticalThreads.class);
    private static final CompletableFuture<String> FIRST_DEATH = new CompletableFuture<>();

    private CriticalThreads() {}

    /** Logs and reports that the current thread cannot continue. Returns the reason for {@link HealthCheck#dead}. */
    public static String died(Throwable cause) {
        String message = "Thread " + Thread.currentThread().getName() + " has died";
        LOG.error(message, cause);
        String reason = message + ": " + cause;
        FIRST_DEATH.complete(reason);
        return reason;
    }

    /**
     * Runs a task after each interval until the timer is shut down. An exception is passed to {@link #died}. The timer
     * alone would hide the exception, and never run the task again.
     */
    public static void repeat(ScheduledExecutorService timer, Duration interval, Runnable task) {
        Runnable reporting = () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                if (!timer.isShutdown()) {
                    died(e);
                }
                throw e;
            }
        };
        var _ = timer.scheduleWithFixedDelay(
                reporting, interval.toMillis(), interval.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Returns a stage that completes with the reason when the first critical thread of this JVM has died. */
    public static CompletionStage<String> firstDeath() {
        return FIRST_DEATH.minimalCompletionStage();
    }
}
