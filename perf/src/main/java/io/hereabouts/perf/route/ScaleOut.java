package io.hereabouts.perf.route;

import io.hereabouts.perf.harness.CpuLimit;
import io.hereabouts.perf.harness.Graph;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.testkit.process.ChildProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Measures how the rate of deliveries grows with the number of router processes. Each router gets the same small share
 * of a core, so that a small machine can stand in for a cluster.
 *
 * <p>First, routers are added to a system with too few partitions. Then {@code topics expand} adds partitions, and the
 * routers are removed again. At the end, all deliveries are audited. Runs once, on one thread.
 */
final class ScaleOut {

    /** The size of the warm-up, in rounds. */
    private static final int WARM_UP = 3;

    private final FixedRateFixture fixture;
    private final RouterProcesses routers;
    private final RouteWorkload workload;
    private final Progress progress;
    private long published;

    /**
     * The figures of one round.
     *
     * @param rate the deliveries per second, from the first publication until the last delivery is in Kafka
     * @param percent the share of a core that the busiest router has used
     */
    private record LimitedRound(double rate, double percent) {}

    /**
     * Prepares a run on the fixture's Kafka topics.
     *
     * @param workload the input for one edge; a round has its {@code records} for each router that has a partition
     */
    ScaleOut(FixedRateFixture fixture, RouterProcesses routers, RouteWorkload workload, Progress progress) {
        this.fixture = fixture;
        this.routers = routers;
        this.workload = workload;
        this.progress = progress;
    }

    /**
     * Measures each number of routers, before and after an expansion to two partitions for each router.
     *
     * @param percent the share of a core that each router gets
     */
    void measure(NavigableSet<Integer> counts, int percent, int rounds, Result.Builder result)
            throws MeasurementException, InterruptedException, ExecutionException {
        Graph.Line before = report(steps(counts, percent, rounds), result);
        progress.line("routers: topics expand");
        routers.expand(2 * counts.last());
        Graph.Line after = report(steps(counts.descendingSet(), percent, rounds), result);

        // A router that stops flushes its producer, so that the audit also sees late duplicates.
        routers.running().forEach(ChildProcess::stop);
        RouteAudit audit = new RouteAudit(entity -> 1);
        fixture.audit(audit, 0);
        String title = "Router processes, each limited to " + percent + " % of a core";
        result.graph(new Graph("routers", title, "routers", "deliveries/s", false, false, List.of(after, before)))
                .invariant("routers: deliveries", published, audit.deliveries())
                .invariant("routers: duplicate deliveries", 0, audit.duplicates())
                .invariant("routers: wrong deliveries", 0, audit.wrong())
                .note("routers: processes without the optimizing compiler, limited by SIGSTOP and SIGCONT");
    }

    /** Writes the filters of the current generation, and returns the rounds for each number of routers. */
    private NavigableMap<Integer, List<LimitedRound>> steps(NavigableSet<Integer> counts, int percent, int rounds)
            throws MeasurementException, InterruptedException, ExecutionException {
        NavigableMap<Integer, List<LimitedRound>> measured = new TreeMap<>();
        routers.scaleTo(counts.first());
        try (InputWriter inputs = routers.openInputs()) {
            long from = fixture.end();
            workload.writeFilters(inputs);
            routers.await("the interests to be applied", () -> fixture.end() >= from + inputs.interests());
            List<ProducerRecord<byte[], byte[]>> publications = workload.publications(inputs);
            for (int count : counts) {
                progress.line(name(count) + " measuring");
                routers.scaleTo(count);
                int records = workload.records() * Math.min(count, routers.partitions());
                route(inputs, publications, WARM_UP * records);
                List<LimitedRound> step = new ArrayList<>();
                while (step.size() < rounds) {
                    CpuLimit limit = new CpuLimit(routers.running(), percent);
                    try (limit) {
                        step.add(route(inputs, publications, records));
                    }
                }
                measured.put(count, step);
            }
        }
        return measured;
    }

    /** Sends {@code records} of the publications in turn, as fast as possible, and waits for their deliveries. */
    private LimitedRound route(InputWriter inputs, List<ProducerRecord<byte[], byte[]>> publications, int records)
            throws MeasurementException, InterruptedException, ExecutionException {
        long end = fixture.end() + records;
        Map<ChildProcess, Duration> cpu =
                routers.running().stream().collect(Collectors.toMap(router -> router, ChildProcess::cpuTime));
        long begin = System.nanoTime();
        for (int i = 0; i < records; i++) {
            inputs.send(publications.get((int) (published++ % publications.size())));
        }
        inputs.flush();
        routers.await(records + " deliveries", () -> fixture.end() >= end);
        double nanos = System.nanoTime() - begin;
        cpu.replaceAll((router, before) -> router.cpuTime().minus(before));
        return new LimitedRound(
                1e9 * records / nanos, 100 * Collections.max(cpu.values()).toNanos() / nanos);
    }

    /** Adds the figures of the current generation, and returns its line of the chart. */
    private Graph.Line report(NavigableMap<Integer, List<LimitedRound>> measured, Result.Builder result) {
        List<Measurement> rates = new ArrayList<>();
        measured.forEach((count, rounds) -> {
            Measurement rate = Measurement.each(name(count) + " rate", "deliveries/s", rounds, LimitedRound::rate);
            result.figure(rate)
                    .figure(Measurement.each(name(count) + " busiest", "% of a core", rounds, LimitedRound::percent));
            if (!rates.isEmpty()) {
                result.figure(
                        Measurement.ratio(name(count) + " rate ÷ routers " + measured.firstKey(), rate, rates.get(0)));
            }
            rates.add(rate);
        });
        return new Graph.Line(
                routers.partitions() + " partitions",
                measured.keySet().stream().map(Integer::doubleValue).toList(),
                rates.stream().map(Measurement::median).toList());
    }

    private String name(int count) {
        return "routers " + count + ", partitions " + routers.partitions() + ":";
    }
}
