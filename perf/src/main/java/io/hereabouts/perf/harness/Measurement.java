package io.hereabouts.perf.harness;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * One figure of a result, with its value in each round. Reports show the median, and the minimum and maximum to
 * indicate how reliable the median is.
 *
 * @param of the name of the figure
 * @param unit the unit of the values; {@code ×} for a ratio
 * @param rounds one value for each round, in order; at least one
 */
public record Measurement(String of, String unit, List<Double> rounds) {

    public Measurement {
        if (rounds.isEmpty()) {
            throw new IllegalArgumentException(of + " has no rounds");
        }
        rounds = List.copyOf(rounds);
    }

    public static Measurement single(String of, String unit, double value) {
        return new Measurement(of, unit, List.of(value));
    }

    /** Returns a figure whose values are extracted from the given rounds, one value from each round. */
    public static <T> Measurement each(String of, String unit, List<T> rounds, ToDoubleFunction<T> value) {
        return new Measurement(
                of, unit, rounds.stream().mapToDouble(value).boxed().toList());
    }

    /**
     * Returns candidate ÷ baseline, computed round by round. A disturbance of the machine that lasts longer than a
     * round then affects both sides of the ratio.
     *
     * @throws IllegalArgumentException if the two figures have different numbers of rounds
     */
    public static Measurement ratio(String of, Measurement candidate, Measurement baseline) {
        if (candidate.rounds.size() != baseline.rounds.size()) {
            throw new IllegalArgumentException(
                    of + ": " + candidate.rounds.size() + " rounds against " + baseline.rounds.size());
        }
        List<Double> ratios = new ArrayList<>();
        for (int i = 0; i < candidate.rounds.size(); i++) {
            ratios.add(candidate.rounds.get(i) / baseline.rounds.get(i));
        }
        return new Measurement(of, "×", ratios);
    }

    /** Returns the median of the rounds. For an even number of rounds, this is the mean of the two middle values. */
    public double median() {
        List<Double> sorted = rounds.stream().sorted().toList();
        int middle = sorted.size() / 2;
        return sorted.size() % 2 == 1 ? sorted.get(middle) : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
    }

    public double min() {
        return rounds.stream().mapToDouble(Double::doubleValue).min().orElseThrow();
    }

    public double max() {
        return rounds.stream().mapToDouble(Double::doubleValue).max().orElseThrow();
    }
}
