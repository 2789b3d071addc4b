package io.hereabouts.tracker;

import io.hereabouts.runtime.kafka.TrackerStatus;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs when the running trackers use different tracker files, and when they agree again. A difference is logged only if
 * two consecutive checks find it, because trackers reload a changed file at different moments. Not thread-safe.
 */
final class FileComparison {

    private static final Logger LOG = LoggerFactory.getLogger(FileComparison.class);
    private static final long INTERVAL_NANOS = Duration.ofSeconds(15).toNanos();
    private static final int DIFFERENCES_TO_REPORT = 2;

    private final Supplier<List<TrackerStatus>> statuses;
    private long comparedAt = System.nanoTime();
    private int differences;

    FileComparison(Supplier<List<TrackerStatus>> statuses) {
        this.statuses = statuses;
    }

    void compareIfDue(long nanos) {
        if (nanos - comparedAt < INTERVAL_NANOS) {
            return;
        }
        comparedAt = nanos;
        if (!TrackerStatus.differ(statuses.get())) {
            if (differences >= DIFFERENCES_TO_REPORT) {
                LOG.warn("All trackers use the same tracker.file again");
            }
            differences = 0;
        } else if (++differences == DIFFERENCES_TO_REPORT) {
            LOG.error(TrackerStatus.DIFFERENT_FILES);
        }
    }
}
