package io.hereabouts.perf.route.index;

import io.hereabouts.perf.harness.Heap;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Scenario;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The index and a map in one JVM, in rounds that take turns: less exact than {@link IndexBenchmark}, but done in seconds
 * and, by the CPU time of the thread, hardly touched by what else the machine does.
 */
public final class IndexRounds {

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
    private static final int FAN_OUT = 10;
    private static final int FILTER_SIZE = 1_000;
    private static final int CHECKED = 1_000;

    private IndexRounds() {}

    /**
     * Measures the heap at a fan-out of {@value #FAN_OUT}, and lookups at a fan-out of 1. There index and map differ
     * least: the index also matches each neighborhood's topic filter, and how much that weighs against waiting for
     * memory differs from one processor to the next.
     *
     * @param pairs of the index whose heap is measured
     * @param entities that are looked up; more than a processor's caches hold, or else the ratio tells how much of them
     *     other work has left
     */
    public static Result run(long seed, int pairs, int entities, int rounds, int lookups, Progress progress) {
        Result.Builder result = Result.of(new Scenario(
                "index rounds", seed, Map.of("pairs", String.valueOf(pairs), "entities", String.valueOf(entities))));
        heap(new IndexShape(seed, pairs, FAN_OUT, FILTER_SIZE), result);
        IndexShape shape = new IndexShape(seed, entities, 1, FILTER_SIZE);
        Map<IndexKind, List<Double>> nanos = new LinkedHashMap<>();
        Map<IndexKind, IndexCandidate> candidates = new LinkedHashMap<>();
        for (IndexKind kind : List.of(IndexKind.INDEX, IndexKind.MAP)) {
            progress.line("filling " + kind.title());
            IndexCandidate candidate = kind.open(Path.of(""));
            shape.fill(candidate);
            candidates.put(kind, candidate);
            nanos.put(kind, new ArrayList<>());
            result.invariant(kind.title() + ", correct answers", CHECKED, shape.correctAnswers(candidate, CHECKED));
        }
        for (int r = -rounds; r < rounds; r++) {
            for (Map.Entry<IndexKind, IndexCandidate> entry : candidates.entrySet()) {
                double taken = cpuNanos(shape, entry.getValue(), seed + r, lookups);
                if (r >= 0) {
                    nanos.getOrDefault(entry.getKey(), new ArrayList<>()).add(taken);
                }
            }
        }
        nanos.forEach((kind, of) -> result.figure(new Measurement(kind.title() + ", lookup, CPU", "ns", of)));
        return result.build();
    }

    private static void heap(IndexShape shape, Result.Builder result) {
        String title = IndexKind.INDEX.title();
        long before = Heap.used();
        IndexCandidate index = IndexKind.INDEX.open(Path.of(""));
        long added = shape.fill(index);
        double heap = Heap.used() - before;
        result.figure(Measurement.single(title + ", heap per pair", "bytes", heap / added))
                .invariant(
                        title + ", correct answers at fan-out " + FAN_OUT,
                        CHECKED,
                        shape.correctAnswers(index, CHECKED));
    }

    private static double cpuNanos(IndexShape shape, IndexCandidate candidate, long seed, int lookups) {
        KeyGenerator keys = new KeyGenerator();
        long random = seed;
        long found = 0;
        long begin = THREADS.getCurrentThreadCpuTime();
        for (int i = 0; i < lookups; i++) {
            random += 0x9E3779B97F4A7C15L;
            found += candidate.find(keys.key(shape.draw(random)));
        }
        long taken = THREADS.getCurrentThreadCpuTime() - begin;
        if (found == 0) {
            throw new IllegalStateException("no entity was found");
        }
        return (double) taken / lookups;
    }
}
