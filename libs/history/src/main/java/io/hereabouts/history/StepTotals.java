package io.hereabouts.history;

import java.time.Instant;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;

/**
 * Adds up the steps of a series. Values can come in any order, and times are milliseconds since 1970. The part of a
 * period that is outside the range is ignored. Not thread-safe.
 */
final class StepTotals {

    private final Steps steps;
    private final long from;
    private final long to;
    private final NavigableMap<Long, Totals> byStart = new TreeMap<>();

    /** The step of the previous value, which is most often that of the next value too. */
    private Totals current = new Totals(0, 0);

    StepTotals(Steps steps, TimeRange range) {
        this.steps = steps;
        this.from = range.from().toEpochMilli();
        this.to = range.to().toEpochMilli();
    }

    void addSample(long time, double value, double weight) {
        if (from <= time && time < to) {
            at(time).add(value, weight);
        }
    }

    void addLevel(long start, long end, double value) {
        split(start, end, (step, millis) -> step.add(value, (double) millis));
    }

    /** Spreads an increase evenly over a period, which can be a single instant. */
    void addIncrease(long start, long end, double increase) {
        if (start == end) {
            addSample(start, increase, 1);
        }
        split(start, end, (step, millis) -> step.add(increase * ((double) millis / (end - start)), 1));
    }

    private void split(long start, long end, ObjLongConsumer<Totals> part) {
        long last = Math.min(end, to);
        for (long time = Math.max(start, from); time < last; ) {
            Totals step = at(time);
            part.accept(step, Math.min(last, step.end) - time);
            time = step.end;
        }
    }

    private Totals at(long time) {
        if (time < current.start || time >= current.end) {
            current = find(time);
        }
        return current;
    }

    private Totals find(long time) {
        Map.Entry<Long, Totals> known = byStart.floorEntry(time);
        if (known != null && time < known.getValue().end) {
            return known.getValue();
        }
        Instant start = steps.startOf(Instant.ofEpochMilli(time));
        return byStart.computeIfAbsent(
                start.toEpochMilli(), key -> new Totals(key, steps.endOf(start).toEpochMilli()));
    }

    List<Series.Step> toSteps(SeriesKind kind) {
        return byStart.entrySet().stream()
                .map(step -> step.getValue().toStep(kind, Instant.ofEpochMilli(step.getKey())))
                .toList();
    }

    /** The sums of one step. {@link DoubleSummaryStatistics} compensates for the rounding errors of long sums. */
    private static final class Totals {

        private final long start;
        private final long end;
        private final DoubleSummaryStatistics values = new DoubleSummaryStatistics();
        private final DoubleSummaryStatistics weights = new DoubleSummaryStatistics();
        private final DoubleSummaryStatistics products = new DoubleSummaryStatistics();

        Totals(long start, long end) {
            this.start = start;
            this.end = end;
        }

        void add(double value, double weight) {
            values.accept(value);
            weights.accept(weight);
            products.accept(value * weight);
        }

        Series.Step toStep(SeriesKind kind, Instant start) {
            double min = values.getMin();
            double max = values.getMax();
            double weight = weights.getSum();
            // Rounding must not move the mean outside the values: 3 * 0.1 / 3 is more than 0.1.
            double mean = Math.max(min, Math.min(max, products.getSum() / weight));
            return switch (kind) {
                case SAMPLE -> new Series.SampleStep(start, values.getCount(), mean, min, max, values.getSum(), weight);
                case LEVEL -> new Series.LevelStep(start, mean, min, max, weight / 1_000);
                case COUNTER -> new Series.CounterStep(start, values.getSum());
                case DISTANCE -> new Series.DistanceStep(start, values.getSum());
            };
        }
    }
}
