package io.hereabouts.perf;

import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Compares ratios of small runs with those of an earlier result. Only ratios count, each the best round of the
 * candidate ÷ the best of its baseline: what else runs on the machine makes rounds slower, never faster. A part with a
 * ratio beyond the tolerance is run again, and the best ratio counts, before it is called worse.
 */
final class Smoke {

    private static final int ATTEMPTS = 3;

    private Smoke() {}

    /** Runs a measurement. */
    @FunctionalInterface
    interface Run {
        Result now() throws MeasurementException, InterruptedException;
    }

    /**
     * What is compared.
     *
     * @param of name of the ratio
     * @param candidate a figure
     * @param baseline another one; empty: the candidate's value itself is compared
     */
    record Ratio(String of, String candidate, String baseline) {

        private double best(Result result) {
            return best(result, candidate) / (baseline.isEmpty() ? 1 : best(result, baseline));
        }

        private static double best(Result result, String of) {
            return result.figures().stream()
                    .filter(figure -> figure.of().equals(of))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("no figure '" + of + "'"))
                    .min();
        }
    }

    /** A measurement and what is compared of it. */
    record Part(String name, Run run, List<Ratio> ratios) {}

    /** Runs all parts; adds their ratios as tracked figures, and the invariants of every attempt. */
    static void run(List<Part> parts, Result before, double tolerance, Progress progress, Result.Builder result)
            throws MeasurementException, InterruptedException {
        Map<String, Double> limits = new TreeMap<>();
        before.targets().forEach(target -> limits.put(target.of(), target.measured() * tolerance));

        for (Part part : parts) {
            List<Double> best = new ArrayList<>();
            part.ratios().forEach(ratio -> best.add(Double.POSITIVE_INFINITY));
            for (int attempt = 1; attempt <= ATTEMPTS && (attempt == 1 || isWorse(part, best, limits)); attempt++) {
                progress.line(part.name() + (attempt == 1 ? "" : ", again"));
                Result run = part.run().now();
                String prefix = part.name() + (attempt == 1 ? "" : " " + attempt) + ", ";
                run.invariants()
                        .forEach(invariant ->
                                result.invariant(prefix + invariant.of(), invariant.expected(), invariant.actual()));
                for (int i = 0; i < best.size(); i++) {
                    best.set(i, Math.min(best.get(i), part.ratios().get(i).best(run)));
                }
            }
            for (int i = 0; i < best.size(); i++) {
                Ratio ratio = part.ratios().get(i);
                Measurement figure =
                        Measurement.single(ratio.of(), ratio.baseline().isEmpty() ? "bytes" : "×", best.get(i));
                result.figure(figure).target(Target.tracked(figure));
            }
        }
    }

    private static boolean isWorse(Part part, List<Double> best, Map<String, Double> limits) {
        for (int i = 0; i < best.size(); i++) {
            // what was not measured before has nothing to be worse than
            if (best.get(i) > limits.getOrDefault(part.ratios().get(i).of(), Double.MAX_VALUE)) {
                return true;
            }
        }
        return false;
    }
}
