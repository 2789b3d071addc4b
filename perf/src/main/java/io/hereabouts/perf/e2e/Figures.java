package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.ResultFormat;
import java.util.List;

/**
 * Adds figures to a result and also prints each figure at once, so that an aborted run still shows its figures. Not
 * thread-safe.
 */
record Figures(Result.Builder result, Progress progress) {

    Measurement add(String name, String unit, double value) {
        return add(name, unit, List.of(value));
    }

    Measurement add(String name, String unit, List<Double> rounds) {
        return add(new Measurement(name, unit, rounds));
    }

    Measurement add(Measurement figure) {
        result.figure(figure);
        progress.line("  " + figure.of() + ": " + ResultFormat.number(figure.median()) + " " + figure.unit());
        return figure;
    }

    /** Adds the time that has passed since a {@link System#nanoTime}. */
    Measurement addSecondsSince(String name, long beginNanos) {
        return add(name, "s", (System.nanoTime() - beginNanos) / 1e9);
    }

    /** Adds the figure candidate ÷ baseline. */
    void ratio(String name, Measurement candidate, Measurement baseline) {
        add(Measurement.ratio(name, candidate, baseline));
    }
}
