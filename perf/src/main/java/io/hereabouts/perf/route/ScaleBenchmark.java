package io.hereabouts.perf.route;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Graph;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.function.IntFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf route scale}. It measures how the cost of a publication changes with more partitions, edges
 * and neighborhoods, and how routers rebalance when more of them join.
 */
@Command(
        name = "scale",
        description = {
            "Measures how routing scales.",
            "Increases the numbers of partitions, edges, neighborhoods and routers step by step. The"
                    + " baseline is the first step."
        },
        footer = "hereabouts perf route scale --instances 2")
final class ScaleBenchmark extends Benchmark {
    private static final int NEIGHBORHOODS = 100;

    @Mixin
    private KafkaOptions kafkaOptions;

    @Option(names = "--partitions", split = ",", description = "partitions, step by step")
    @Range(max = 256)
    private List<Integer> partitions = List.of(1, 4, 16, 64);

    @Option(names = "--edges", split = ",", description = "edges per publication, step by step")
    @Range(max = 100)
    private List<Integer> edges = List.of(1, 2, 4, 8);

    @Option(names = "--neighborhoods", split = ",", description = "neighborhoods, step by step")
    @Range(max = 100_000)
    private List<Integer> neighborhoods = List.of(100, 1_000, 10_000, 100_000);

    @Option(names = "--instances", description = "routers that join one after the other")
    @Range(max = ScaleOut.PARTITIONS)
    private int instances = 3;

    @Option(names = "--records", description = "publications per round")
    @Range(min = 1_000, max = 100_000_000)
    private int records = 500_000;

    @Option(names = "--rounds", description = "rounds of each step after the warm-up")
    @Range(max = 100)
    private int rounds = 3;

    @Option(names = "--entities", description = "entities that publish")
    @Range(max = 1_000_000)
    private int entities = 200_000;

    @Option(names = "--payload", description = "bytes per publication")
    @Range(min = 0, max = 1_000_000)
    private int payload = 128;

    @Option(names = "--rate", description = "publications per second while routers join")
    @Range(max = 1_000_000)
    private int rate = 20_000;

    @Option(names = "--seconds", description = "time over which the routers' shares are measured")
    @Range(max = 3_600)
    private int seconds = 20;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        KafkaFixture.run("scale", kafkaOptions.running(), progress, kafka -> {
            int fixed = ScaleOut.PARTITIONS;
            vary("partitions", partitions, n -> workload(n, 1, NEIGHBORHOODS), kafka, result);
            vary("edges", edges, n -> workload(fixed, n, NEIGHBORHOODS), kafka, result);
            vary("neighborhoods", neighborhoods, n -> workload(fixed, 1, n), kafka, result);
            try (FixedRateFixture fixture = FixedRateFixture.create(kafka, "instances", fixed)) {
                new ScaleOut(fixture, rate, seconds, progress)
                        .measure(workload(fixed, 1, NEIGHBORHOODS), instances, result);
            }
        });
        result.note("edges: each publication goes to all of them");
    }

    private RouteWorkload workload(int partitionCount, int edgeCount, int neighborhoodCount) {
        return new RouteWorkload(seed, records, partitionCount, payload, entities, neighborhoodCount, edgeCount);
    }

    /**
     * Measures the router at each size of one dimension, such as the number of partitions, and adds the figures.
     */
    private void vary(
            String dimension,
            List<Integer> sizes,
            IntFunction<RouteWorkload> workloads,
            KafkaFixture kafka,
            Result.Builder result)
            throws MeasurementException, InterruptedException, ExecutionException {
        List<RouteFixture> fixtures = new ArrayList<>();
        try {
            for (int size : sizes) {
                progress.line(dimension + " " + size + ": writing");
                fixtures.add(RouteFixture.write(dimension + size, workloads.apply(size), kafka));
            }
            List<List<RouteRound>> measured = takeTurns(dimension, sizes, fixtures);
            for (int i = 0; i < fixtures.size(); i++) {
                fixtures.get(i).invariants(dimension + " " + sizes.get(i), result);
            }
            report(dimension, sizes, measured, result);
        } finally {
            fixtures.forEach(RouteFixture::close);
        }
    }

    /**
     * Runs every size once in each round, so that a disturbance of the machine affects all sizes. Returns the rounds of
     * each size, without the warm-up.
     */
    private List<List<RouteRound>> takeTurns(String dimension, List<Integer> sizes, List<RouteFixture> fixtures)
            throws MeasurementException, InterruptedException, ExecutionException {
        List<List<RouteRound>> measured = new ArrayList<>();
        fixtures.forEach(fixture -> measured.add(new ArrayList<>()));
        for (int round = 0; round <= rounds; round++) {
            for (int i = 0; i < fixtures.size(); i++) {
                RouteRound figures = fixtures.get(i).router();
                progress.line(String.format(
                        Locale.ROOT,
                        "%s %d, %s: %.2f µs, %,.0f/s",
                        dimension,
                        sizes.get(i),
                        Progress.round(round, rounds),
                        figures.cpuMicros(),
                        figures.recordsPerSecond()));
                if (round > 0) {
                    measured.get(i).add(figures);
                }
            }
        }
        return measured;
    }

    private void report(String dimension, List<Integer> sizes, List<List<RouteRound>> measured, Result.Builder result) {
        List<Double> perCore = new ArrayList<>();
        Measurement first = null;
        for (int i = 0; i < measured.size(); i++) {
            String step = dimension + " " + sizes.get(i) + ":";
            Measurement cpu = RouteRound.cpu(step, measured.get(i));
            result.figure(cpu).figure(RouteRound.rate(step, measured.get(i)));
            perCore.add(1e6 / cpu.median());
            if (first == null) {
                first = cpu;
            } else {
                result.figure(Measurement.ratio(step + " CPU ÷ " + dimension + " " + sizes.get(0), cpu, first));
            }
        }
        if (!sizes.isEmpty()) {
            List<Double> x = sizes.stream().map(Integer::doubleValue).toList();
            result.graph(new Graph(
                    dimension,
                    "Publications per second and core of stream thread",
                    dimension,
                    "records/s",
                    true,
                    false,
                    List.of(new Graph.Line("router", x, perCore))));
        }
    }
}
