package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Report;
import io.hereabouts.perf.harness.Result;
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
        Measurement figure = new Measurement(name, unit, rounds);
        add(figure);
        return figure;
    }

    private void add(Measurement figure) {
        result.figure(figure);
        progress.line("  " + figure.of() + ": " + Report.number(figure.median()) + " " + figure.unit());
    }

    /** Adds and returns the rate of a crowd's requests. Also adds the number of refusals, if there were any. */
    Measurement add(String name, Crowd.Timing timing) {
        if (timing.retries() > 0) {
            add(name + ", refused and retried", "", timing.retries());
        }
        return add(name, "/s", timing.perSecond());
    }

    /**
     * Adds the ratio of the stack's rate to each baseline's rate.
     *
     * @param rates the rates of the baselines, in the order of {@link Baselines#all}
     */
    void compare(String title, Measurement stack, Baselines baselines, List<Measurement> rates) {
        for (int b = 0; b < rates.size(); b++) {
            ratio(title + ": stack ÷ " + baselines.all().get(b).name(), stack, rates.get(b));
        }
    }

    /** Adds the figure candidate ÷ baseline. */
    void ratio(String name, Measurement candidate, Measurement baseline) {
        add(Measurement.ratio(name, candidate, baseline));
    }
}
