package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** A named {@link Load} that is compared with other loads, together with the figures of its rounds. Not thread-safe. */
final class LoadCandidate {

    private record Figure(String title, String unit) {}

    private static final Figure P50 = new Figure("p50", "ms");
    private static final Figure THROUGHPUT = new Figure("throughput", "publications/s");
    private static final Figure CPU = new Figure("process CPU per publication", "µs");

    private final String name;
    private final Load load;
    private final int sharingWarmUp;
    private final Map<Figure, List<Double>> values = new LinkedHashMap<>();

    /**
     * Creates a candidate without rounds.
     *
     * @param sharingWarmUp the number of candidates on the same broker, which divide its warm-up time among them
     */
    LoadCandidate(String name, Load load, int sharingWarmUp) {
        this.sharingWarmUp = sharingWarmUp;
        this.name = name;
        this.load = load;
    }

    /**
     * Runs the warm-up, the latency rounds and the throughput rounds, with the candidates taking turns in each round.
     * Adds each candidate's figures and invariants to the result, and the ratios of the first candidate to each of the
     * others.
     */
    static void compare(List<LoadCandidate> candidates, LoadOptions options, Progress progress, Result.Builder result)
            throws MeasurementException, InterruptedException {
        measure(candidates, options, progress, result);
        candidates
                .subList(1, candidates.size())
                .forEach(other -> candidates.get(0).addRatios(other, result));
    }

    /** Does the same as {@link #compare}, but adds no ratios. */
    static void measure(List<LoadCandidate> candidates, LoadOptions options, Progress progress, Result.Builder result)
            throws MeasurementException, InterruptedException {
        if (options.warmUp > 0) {
            for (LoadCandidate each : candidates) {
                progress.line("warm-up: " + each.name);
                each.load.atFullSpeed(
                        options.window, Duration.ofSeconds(options.warmUp).dividedBy(each.sharingWarmUp));
            }
        }
        for (int r = 1; r <= options.rounds; r++) {
            for (LoadCandidate each : candidates) {
                progress.line("latency, " + Progress.round(r, options.rounds) + ", " + each.latency(options));
            }
        }
        for (int r = 1; r <= options.rounds; r++) {
            for (LoadCandidate each : candidates) {
                progress.line("throughput, " + Progress.round(r, options.rounds) + ", " + each.throughput(options));
            }
        }
        for (LoadCandidate each : candidates) {
            each.values.keySet().forEach(figure -> result.figure(each.measurement(figure)));
            each.load.invariants(each.name, result);
        }
    }

    /** Adds the ratio of this candidate to the other candidate for each figure that both have. */
    void addRatios(LoadCandidate other, Result.Builder result) {
        values.keySet().stream()
                .filter(other.values::containsKey)
                .forEach(figure -> result.figure(ratio(figure, other)));
    }

    /** Runs one round at a fixed rate, records its latencies, and returns a summary for the progress output. */
    private String latency(LoadOptions options) throws MeasurementException, InterruptedException {
        Round round = load.atRate(options.rate, options.roundLength());
        add(P50, round.millis(50));
        add(new Figure("p99", "ms"), round.millis(99));
        add(new Figure("achieved rate", "publications/s"), round.rate());
        return String.format(Locale.ROOT, "%s: p50 %.2f ms, p99 %.2f ms", name, round.millis(50), round.millis(99));
    }

    /**
     * Runs one round at full speed, records its throughput and CPU time, and returns a summary for the progress output.
     */
    private String throughput(LoadOptions options) throws MeasurementException, InterruptedException {
        Round round = load.atFullSpeed(options.window, options.roundLength());
        add(THROUGHPUT, round.rate());
        if (load.hasCpuTime()) {
            add(CPU, round.cpuMicrosPerPublication());
        }
        return String.format(Locale.ROOT, "%s: %.0f/s", name, round.rate());
    }

    private void add(Figure figure, double value) {
        values.computeIfAbsent(figure, key -> new ArrayList<>()).add(value);
    }

    private Measurement measurement(Figure figure) {
        return new Measurement(name + ": " + figure.title(), figure.unit(), values.getOrDefault(figure, List.of()));
    }

    private Measurement ratio(Figure figure, LoadCandidate other) {
        return Measurement.ratio(
                figure.title() + ", " + name + " ÷ " + other.name, measurement(figure), other.measurement(figure));
    }
}
