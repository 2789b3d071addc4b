package io.hereabouts.cli.run;

import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import picocli.CommandLine.ExitCode;

/**
 * Ends a process that uses Kafka when the wall clock has been set back, so that its supervisor restarts it.
 *
 * <p>Kafka's clients and Kafka Streams time their polls, heartbeats, commits and metadata requests with the wall clock,
 * and the clients accept no other clock. They stall until the clock has caught up, and cannot even be closed meanwhile.
 * Only new clients work, so the process ends as in a crash, through which all guarantees hold.
 */
final class ClockWatchdog {

    /** The longest stall that is waited out, because a restart would disturb the MQTT clients more. */
    private static final Duration MAX_STEP = Duration.ofSeconds(30);

    private static final long INTERVAL_MILLIS = 500;

    /** The latest time that the clock has ever shown. Confined to the watchdog's thread. */
    private long latest = System.currentTimeMillis();

    private ClockWatchdog() {}

    /** Watches the clock until the process ends. */
    static void start() {
        ScheduledExecutorService timer =
                Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("hereabouts-clock-watchdog"));
        CriticalThreads.repeat(timer, Duration.ofMillis(INTERVAL_MILLIS), new ClockWatchdog()::check);
    }

    private void check() {
        long now = System.currentTimeMillis();
        latest = Math.max(latest, now);
        if (latest - now > MAX_STEP.toMillis()) {
            System.err.println("Terminating because the system clock was set back by about "
                    + (latest - now + INTERVAL_MILLIS) / 1_000
                    + " s. Kafka's clients would stall for that long; start the process again.");
            Runtime.getRuntime().halt(ExitCode.SOFTWARE);
        }
    }
}
