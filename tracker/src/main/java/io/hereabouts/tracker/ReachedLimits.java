package io.hereabouts.tracker;

import io.hereabouts.schemas.status.RuleProblem;
import io.hereabouts.schemas.status.TrackerLimit;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts how often each {@link TrackerLimit} is reached, and reports it for an hour. A limit is logged when it is
 * reached for the first time in an hour. Thread-safe.
 */
final class ReachedLimits {

    private static final Logger LOG = LoggerFactory.getLogger(ReachedLimits.class);
    private static final long MAX_AGE = Duration.ofHours(1).toMillis();

    /** A report keeps its example for this long, because each change of the tracker's status is a commit in Kafka. */
    private static final long RENEWAL = Duration.ofMinutes(1).toMillis();

    private record Latest(RuleProblem report, long time) {}

    private final InstantSource clock;
    private final Map<TrackerLimit, Counter> counters = new EnumMap<>(TrackerLimit.class);
    private final Map<TrackerLimit, Latest> latest = new ConcurrentSkipListMap<>();

    ReachedLimits(MeterRegistry registry, InstantSource clock) {
        this.clock = clock;
        for (TrackerLimit limit : TrackerLimit.values()) {
            counters.put(limit, registry.counter("hereabouts.tracker.limits.reached", "limit", limit.tag()));
        }
    }

    void note(TrackerLimit limit, String entity) {
        Objects.requireNonNull(counters.get(limit)).increment();
        long now = clock.millis();
        Latest last = latest.get(limit);
        long pause = last == null ? MAX_AGE : now - last.time;
        if (pause >= RENEWAL) {
            RuleProblem report = limit.reachedBy(entity);
            latest.put(limit, new Latest(report, now));
            if (pause >= MAX_AGE) {
                LOG.warn("The tracker {}", report.text());
            }
        }
    }

    /** Returns the reports of the limits that were reached in the last hour. */
    List<RuleProblem> reports() {
        long now = clock.millis();
        return latest.values().stream()
                .filter(each -> now - each.time < MAX_AGE)
                .map(Latest::report)
                .toList();
    }
}
