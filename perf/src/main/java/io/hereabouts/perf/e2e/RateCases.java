package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/** The cases of {@link ConnectionsBenchmark} in which publishers send to one subscriber. Not thread-safe. */
final class RateCases {

    private final StackFixture stack;
    private final LoadOptions options;
    private final int publishers;
    private final Figures figures;

    RateCases(StackFixture stack, LoadOptions options, int publishers, Figures figures) {
        this.stack = stack;
        this.options = options;
        this.publishers = publishers;
        this.figures = figures;
    }

    /** Measures the CPU time of the stack's process, first at a low publication rate and then without any client. */
    void cpu() throws MeasurementException, InterruptedException {
        List<Round> rounds = new ArrayList<>();
        List<Double> busy = new ArrayList<>();
        try (Load load =
                Load.open(stack.edge(), Load.Plan.toOne(publishers, 1, 1, options.payload, /* subscribes= */ true))) {
            // The warm-up uses the measured rate, because small batches execute other code paths than full speed does.
            load.atRate(options.rate, Duration.ofSeconds(2L * options.warmUp));
            for (int r = 0; r < options.rounds; r++) {
                DoubleSupplier cores = stack.coresFromNow();
                rounds.add(load.atRate(options.rate, options.roundLength()));
                busy.add(cores.getAsDouble());
            }
            load.invariants("cpu: stack", rounds, figures.result());
        }
        figures.add("cpu: stack, under load", "cores", busy);
        figures.add(
                "cpu: stack, p50",
                "ms",
                rounds.stream().map(round -> round.millis(50)).toList());
        // The JIT compiler goes on working for a while after the load has ended.
        TimeUnit.SECONDS.sleep(options.warmUp / 2);
        List<Double> idle = new ArrayList<>();
        for (int r = 0; r < options.rounds; r++) {
            DoubleSupplier cores = stack.coresFromNow();
            TimeUnit.SECONDS.sleep(options.seconds);
            idle.add(cores.getAsDouble());
        }
        figures.add("cpu: stack, idle", "cores", idle);
    }

    /** Measures the QoS 0 throughput from many publishers to one subscriber, on the stack and on each baseline. */
    void publishers(Baselines baselines) throws MeasurementException, InterruptedException {
        try (Loads loads = new Loads()) {
            List<Series> all = new ArrayList<>(List.of(warmedUp(stack.edge(), loads)));
            for (Broker broker : baselines.all()) {
                all.add(warmedUp(broker, loads));
            }
            for (int r = 0; r < options.rounds; r++) {
                for (Series each : all) {
                    each.rounds().add(each.load().saturate(options.window, options.roundLength()));
                }
            }
            List<Measurement> rates = all.stream().map(this::rate).toList();
            figures.compare("publishers", rates.get(0), baselines, rates.subList(1, rates.size()));
        }
    }

    /** The load on one broker, and its measured rounds so far. */
    private record Series(Broker broker, Load load, List<Round> rounds) {}

    private Series warmedUp(Broker broker, Loads loads) throws MeasurementException, InterruptedException {
        Load load =
                loads.open(broker, Load.Plan.toOne(publishers, publishers, 0, options.payload, /* subscribes= */ true));
        load.saturate(options.window, Duration.ofSeconds(options.warmUp));
        return new Series(broker, load, new ArrayList<>());
    }

    private Measurement rate(Series series) {
        String name = "publishers: " + series.broker().name();
        series.load().invariants(name, series.rounds(), figures.result());
        return figures.add(
                name, "deliveries/s", series.rounds().stream().map(Round::rate).toList());
    }
}
