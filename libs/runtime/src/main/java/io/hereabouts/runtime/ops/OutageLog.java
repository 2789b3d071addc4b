package io.hereabouts.runtime.ops;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the beginning and the end of each outage in one place, so that the many Kafka clients of a process need not log
 * their own failures. A background thread checks the dependencies every 2 s, and {@link Outages} decides when to check
 * the components and what to log.
 *
 * <p>The end of an outage is also logged as a warning, so that every log level that shows the beginning shows the end
 * too. Thread-safe.
 */
public final class OutageLog implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(OutageLog.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("hereabouts-outages"));

    /**
     * Starts the periodic checks. Create this object after the process has started, and close it before the components
     * that it checks.
     */
    public OutageLog(List<Dependency> dependencies, ProcessHealth health) {
        Outages outages = new Outages(dependencies, health::ready);
        var _ = thread.scheduleWithFixedDelay(
                () -> check(outages), INTERVAL.toMillis(), INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void check(Outages outages) {
        try {
            List<String> lines = outages.check(Duration.ofNanos(System.nanoTime()));
            if (!thread.isShutdown()) {
                lines.forEach(LOG::warn);
            }
        } catch (RuntimeException e) {
            if (!thread.isShutdown()) {
                LOG.error("Failed to check the dependencies of this process", e);
            }
        }
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
