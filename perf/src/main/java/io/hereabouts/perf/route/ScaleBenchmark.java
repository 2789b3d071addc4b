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
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.function.IntFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf route scale}. It measures how the cost of a publication changes with more partitions, edges
 * and neighborhoods, and how the rate of deliveries grows with more routers.
 */
@Command(
        name = "scale",
        description = {
            "Measures how routing scales.",
            "Increases the numbers of partitions, edges, neighborhoods and routers step by step. The"
                    + " baseline is the first step."
        },
        footer = "hereabouts perf route scale --routers 1,2")
final class ScaleBenchmark extends Benchmark {
    private static final int NEIGHBORHOODS = 100;
    private static final int PARTITIONS = 12;

    @Mixin
    private KafkaOptions kafkaOptions;

    @Option(names = "--partitions", split = ",", description = "partitions, step by step")
    @Range(max = 256)
    private List<Integer> partitions = List.of(1, 64);

    @Option(names = "--edges", split = ",", description = "edges per publication, step by step")
    @Range(max = 100)
    private List<Integer> edges = List.of(1, 8);

    @Option(names = "--neighborhoods", split = ",", description = "neighborhoods, step by step")
    @Range(max = 100_000)
    private List<Integer> neighborhoods = List.of(100, 100_000);

    @Option(names = "--routers", split = ",", description = "router processes, step by step")
    @Range(max = 32)
    private List<Integer> routers = List.of(1, 2, 4, 8);

    @Option(names = "--cpu", description = "percent of a core for each router process")
    @Range(min = 5, max = 100)
    private int cpuPercent = 10;

    @Option(names = "--router-records", description = "publications per round and router process")
    @Range(min = 1_000, max = 1_000_000)
    private int routerRecords = 25_000;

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

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        KafkaFixture.run("scale", kafkaOptions.running(), progress, kafka -> {
            vary("partitions", partitions, n -> workload(n, 1, NEIGHBORHOODS), kafka, result);
            vary("edges", edges, n -> workload(PARTITIONS, n, NEIGHBORHOODS), kafka, result);
            vary("neighborhoods", neighborhoods, n -> workload(PARTITIONS, 1, n), kafka, result);
            scaleOut(kafka, result);
        });
        result.note("edges: each publication goes to all of them");
    }

    private void scaleOut(KafkaFixture kafka, Result.Builder result)
            throws MeasurementException, InterruptedException, ExecutionException {
        NavigableSet<Integer> counts = new TreeSet<>(routers);
        int tooFew = Math.max(1, counts.last() / 4);
        RouteWorkload workload = new RouteWorkload(seed, routerRecords, tooFew, payload, entities, NEIGHBORHOODS, 1);
        try (FixedRateFixture fixture = FixedRateFixture.create(kafka, "routers", tooFew);
                RouterProcesses processes = new RouterProcesses(kafka.connection(), fixture.topics())) {
            new ScaleOut(fixture, processes, workload, progress).measure(counts, cpuPercent, rounds, result);
        }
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
