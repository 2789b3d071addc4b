package io.hereabouts.perf.papers;

import io.hereabouts.model.entity.EntityId;
import java.sql.SQLException;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * Looks entities up in an open loop: each is due at its time whatever became of those before. The filter time is from when
 * a lookup begins to its answer, not from when it was due: a mode that is slower than the rate has no end of waiting. How
 * many it made a second tells that.
 */
final class PacedLookups {

    /** Part of the lookups that are due which a mode may leave out that keeps the rate: one that began late is one too few. */
    static final double MAX_SKIPPED = 0.01;

    private PacedLookups() {}

    /**
     * One round.
     *
     * @param micros mean of the lookups without the slowest hundredth, in which the machine was somewhere else
     * @param perSecond lookups that were made
     */
    record Pace(double micros, double perSecond) {}

    /**
     * Measures.
     *
     * @param rate lookups per second that are due
     * @param millis after which no more are begun
     */
    static Pace run(FilterMapping mapping, List<EntityId> entities, int rate, int millis) throws SQLException {
        Histogram nanos = new Histogram(3);
        long begin = System.nanoTime();
        long end = begin + millis * 1_000_000L;
        int made = 0;
        long now;
        while (true) {
            long due = begin + (long) (made * (1e9 / rate));
            now = System.nanoTime();
            while (now < due && now < end) {
                Thread.onSpinWait();
                now = System.nanoTime();
            }
            if (now >= end && made > 0) {
                break;
            }
            long[] found = mapping.handles(entities.get(made % entities.size()));
            nanos.recordValue(System.nanoTime() - now);
            made++;
            if (found.length == 0) {
                throw new IllegalStateException("an entity of the mapping is in no neighborhood");
            }
        }
        return new Pace(trimmedMean(nanos) / 1e3, made * 1e9 / (now - begin));
    }

    /** Of the values up to the 99th percentile. */
    static double trimmedMean(Histogram nanos) {
        Histogram kept = new Histogram(nanos);
        long most = nanos.getValueAtPercentile(99);
        kept.reset();
        nanos.recordedValues().forEach(value -> {
            if (value.getValueIteratedTo() <= most) {
                kept.recordValueWithCount(value.getValueIteratedTo(), value.getCountAtValueIteratedTo());
            }
        });
        return kept.getMean();
    }
}
