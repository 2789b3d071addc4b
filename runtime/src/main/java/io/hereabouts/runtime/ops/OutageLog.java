package io.hereabouts.runtime.ops;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the {@link Outages} of a process, so that its many readers and writers need not. Asks dependencies and
 * components every two seconds, on a thread of its own. Both ends of an outage are warnings: whoever sees the first
 * line sees the second. Thread-safe.
 */
public final class OutageLog implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(OutageLog.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("hereabouts-outages"));

    /** Begins to watch a process that has started. To be closed before what it watches. */
    public OutageLog(List<Dependency> dependencies, ProcessHealth health) {
        Outages outages = new Outages(dependencies, health::ready);
        var unused = thread.scheduleWithFixedDelay(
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
