package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The latency of clients that do nothing wrong while others of the same edge publish at full speed, do not read, or are
 * very many, against the same clients while nobody disturbs them, in turn.
 */
@Command(
        name = "flood",
        description = {
            "Measures the latency of clients while others overload the same edge.",
            "By a publisher at full speed, a subscriber that acknowledges nothing, and a crowd of subscribers."
        })
final class FloodBenchmark extends Benchmark {

    private static final int ENTITIES = 20;
    private static final String QUIET = "quiet";

    /** What goes on beside a round. */
    @FunctionalInterface
    private interface Disturbance {
        /** Returns soon after it is not to go on, when nothing of it is in flight. */
        void run(BooleanSupplier running) throws MeasurementException, InterruptedException;
    }

    @Mixin
    private StackOptions stack;

    @Mixin
    private LoadOptions load = new LoadOptions(100, 20, 200, 1_024);

    @Option(names = "--subscribers", description = "clients that are measured")
    @Range(max = 1_000)
    private int subscribers = 5;

    @Option(names = "--crowd", description = "subscribers that all get one message per second")
    @Range(max = 1_000_000)
    private int crowd = 10_000;

    private final Map<String, Disturbance> disturbances = new LinkedHashMap<>();
    private final Map<String, List<Round>> rounds = new LinkedHashMap<>();
    private final List<Round> ofCrowd = new ArrayList<>();

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        RunId run = RunId.random();
        String name = run.prefix();
        progress.line("a crowd of " + crowd + " will connect");
        try (StackFixture fixture = StackFixture.open(stack, progress);
                TinyWorld world = TinyWorld.add(fixture, name, ENTITIES);
                TinyWorld flooded = TinyWorld.add(fixture, name + "/flooded", 1);
                TinyWorld crowded = TinyWorld.add(fixture, name + "/crowded", 1);
                Load measured = Load.open(fixture.edge(), plan(run, "measured", world, subscribers));
                Flood flood = Flood.open(fixture.edge(), name + "/flood", flooded, true, load.window, load.payload);
                Flood stalled =
                        Flood.open(fixture.edge(), name + "/stalled", flooded, false, load.window, load.payload);
                Load many = Load.open(fixture.edge(), plan(run, "crowd", crowded, crowd))) {
            disturbances.put(QUIET, running -> {});
            disturbances.put("a publisher at full speed", flood::run);
            disturbances.put("the same to a subscriber that does not acknowledge", stalled::run);
            disturbances.put("a crowd of " + crowd, running -> ofCrowd.add(many.atRate(1, load.roundLength())));
            takeTurns(measured);
            report(result);
            measured.invariants(
                    "measured", rounds.values().stream().flatMap(List::stream).toList(), result);
            many.invariants("crowd", ofCrowd, result);
            result.note("the publisher at full speed: " + flood.accepted() + " messages acknowledged, "
                            + flood.received()
                            + " came to its subscriber; the edge drops what is too much for one client")
                    .note("for a subscriber that acknowledges nothing: " + stalled.accepted()
                            + " messages acknowledged");
        }
    }

    private Load.Plan plan(RunId run, String topic, TinyWorld world, int clients) {
        return Load.Plan.ofAll(run, topic, world, true, clients, 1, PayloadHeader.BYTES, seed);
    }

    private void takeTurns(Load measured) throws MeasurementException, InterruptedException {
        if (load.warmUp > 0) {
            progress.line("warm-up");
            keep("warm-up", measured.atFullSpeed(load.window, Duration.ofSeconds(load.warmUp)));
        }
        for (int r = 1; r <= load.rounds; r++) {
            for (Map.Entry<String, Disturbance> each : disturbances.entrySet()) {
                Round round = beside(measured, each.getValue());
                keep(each.getKey(), round);
                String name = Progress.round(r, load.rounds) + ", " + each.getKey();
                progress.line(String.format(
                        Locale.ROOT, "%s: p50 %.2f ms, p99 %.2f ms", name, round.millis(50), round.millis(99)));
            }
        }
    }

    private void keep(String name, Round round) {
        rounds.computeIfAbsent(name, n -> new ArrayList<>()).add(round);
    }

    /** A round of the clients that are measured, while something else goes on. */
    private Round beside(Load measured, Disturbance disturbance) throws MeasurementException, InterruptedException {
        AtomicBoolean over = new AtomicBoolean();
        FutureTask<Void> task = new FutureTask<>(() -> {
            disturbance.run(() -> !over.get());
            return null;
        });
        Thread thread = new Thread(task, "perf-flood");
        thread.setDaemon(true);
        thread.start();
        try {
            Round round = measured.atRate(load.rate, load.roundLength());
            over.set(true);
            task.get();
            return round;
        } catch (ExecutionException e) {
            throw new MeasurementException("the interfering load failed", e.getCause() == null ? e : e.getCause());
        } finally {
            task.cancel(true);
        }
    }

    private void report(Result.Builder result) {
        List<Round> quiet = rounds.getOrDefault(QUIET, List.of());
        for (double percentile : List.of(50d, 99d)) {
            String label = "p" + (int) percentile;
            Measurement baseline = latency(label + ", " + QUIET, quiet, percentile);
            result.figure(baseline);
            disturbances.keySet().stream().filter(name -> !name.equals(QUIET)).forEach(name -> {
                Measurement disturbed = latency(label + ", " + name, rounds.getOrDefault(name, List.of()), percentile);
                result.figure(disturbed)
                        .figure(Measurement.ratio(label + ", " + name + " ÷ quiet", disturbed, baseline));
            });
        }
        result.figure(latency("crowd: p50", ofCrowd, 50)).figure(latency("crowd: p99", ofCrowd, 99));
    }

    private static Measurement latency(String of, List<Round> rounds, double percentile) {
        return Measurement.each(of, "ms", rounds, round -> round.millis(percentile));
    }
}
