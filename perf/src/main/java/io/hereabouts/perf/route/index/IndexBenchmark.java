package io.hereabouts.perf.route.index;

import io.hereabouts.perf.harness.ChildProcess;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.perf.harness.TempDirectory;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;

/**
 * What the filter index of a partition weighs and how long a lookup takes, against other ways to keep the same pairs. JMH
 * gives each way and shape a JVM of its own, one after the other.
 */
public final class IndexBenchmark {

    private static final double MOST_BYTES_A_PAIR = 12;
    private static final double MOST_NANOS = 150;
    /** The largest ratio of two filter sizes' lookup times that is still called flat. */
    private static final double FLAT = 1.5;

    private final IndexParameters parameters;
    private final Progress progress;
    private final Result.Builder result;

    private IndexBenchmark(IndexParameters parameters, Progress progress, Result.Builder result) {
        this.parameters = parameters;
        this.progress = progress;
        this.result = result;
    }

    /** Measures; takes some gigabytes for each contender, one after the other. */
    public static Result run(IndexParameters parameters, Progress progress)
            throws MeasurementException, InterruptedException {
        Result.Builder result = Result.of(parameters.scenario());
        result.note("each contender in a JVM of its own (JMH, one fork); heap is what is used after a full collection;"
                + " a lookup of the index matches the topic name, too");
        new IndexBenchmark(parameters, progress, result).measure();
        return result.build();
    }

    /** One contender with one shape. */
    private record Weighed(IndexStats stats, Measurement nanos) {
        double bytesAPair() {
            return (double) stats.heap() / stats.pairs();
        }
    }

    private void measure() throws MeasurementException, InterruptedException {
        for (IndexShape shape : parameters.fanOutShapes()) {
            String name = "fan-out " + shape.fanOut();
            Weighed index = measure(name, IndexKind.INDEX, shape, 0);
            if (shape.fanOut() >= IndexParameters.FAN_OUT) {
                result.target(Target.atMost(MOST_BYTES_A_PAIR, bytes(name, IndexKind.INDEX, index)));
            }
            if (shape.fanOut() <= IndexParameters.FAN_OUT) {
                result.target(Target.atMost(MOST_NANOS, index.nanos()));
            }
            for (IndexKind other : parameters.baselines()) {
                Weighed weighed = measure(name, other, shape, 0);
                result.figure(Measurement.ratio(
                        name + ": lookup, FilterIndex ÷ " + other.title(), index.nanos(), weighed.nanos()));
            }
        }
        Measurement first = null;
        for (IndexShape shape : parameters.filterSizeShapes()) {
            String name = String.format(Locale.ROOT, "neighborhoods of %,d", shape.filterSize());
            Weighed index = measure(name, IndexKind.INDEX, shape, 0);
            Measurement nanos = index.nanos();
            result.target(Target.atMost(MOST_BYTES_A_PAIR, bytes(name, IndexKind.INDEX, index)))
                    .target(Target.atMost(MOST_NANOS, nanos));
            if (first == null) {
                first = nanos;
            } else {
                Measurement ratio = Measurement.ratio(name + ": lookup ÷ that of the smallest", nanos, first);
                result.figure(ratio).target(Target.atMost(FLAT, ratio));
            }
        }
        if (!parameters.fanOutShapes().isEmpty()) {
            measure(
                    "entities in no neighborhood",
                    IndexKind.INDEX,
                    parameters.fanOutShapes().get(0),
                    100);
        }
    }

    private static Measurement bytes(String name, IndexKind kind, Weighed weighed) {
        return new Measurement(name + ": " + kind.title() + ", heap a pair", "bytes", List.of(weighed.bytesAPair()));
    }

    private Weighed measure(String name, IndexKind kind, IndexShape shape, int missPercent)
            throws MeasurementException, InterruptedException {
        progress.line(name + ": " + kind.title());
        String title = name + ": " + kind.title();
        try (TempDirectory directory = TempDirectory.create()) {
            RunResult run = run(kind, shape, missPercent, directory);
            IndexStats stats = IndexStats.read(directory.path());
            Weighed weighed = new Weighed(stats, new Measurement(title + ", lookup", "ns", rounds(run)));
            List<Double> cpu = stats.cpuNanos();
            result.figure(new Measurement(
                    title + ", lookup, CPU", "ns", cpu.subList(parameters.rounds(), 2 * parameters.rounds())));
            if (kind == IndexKind.INDEX) {
                result.figure(new Measurement(
                        name + ": a dependent read of as much memory", "ns", List.of(stats.readNanos())));
            }
            double pairs = stats.pairs();
            result.figure(weighed.nanos()).figure(bytes(name, kind, weighed));
            if (stats.gauge() != IndexCandidate.NO_GAUGE) {
                result.figure(new Measurement(
                        title + ", heapBytes() ÷ heap", "×", List.of((double) stats.gauge() / stats.heap())));
            }
            if (stats.outside() > 0) {
                result.figure(new Measurement(title + ", files a pair", "bytes", List.of(stats.outside() / pairs)));
            }
            result.figure(new Measurement(title + ", filled at", "pairs/s", List.of(pairs / stats.fillSeconds())));
            result.invariant(title + ", right answers", stats.checked(), stats.right());
            return weighed;
        }
    }

    private static List<Double> rounds(RunResult run) {
        return run.getBenchmarkResults().stream()
                .flatMap(fork -> fork.getIterationResults().stream())
                .map(IterationResult::getPrimaryResult)
                .map(iteration -> iteration.getScore())
                .toList();
    }

    private RunResult run(IndexKind kind, IndexShape shape, int missPercent, TempDirectory directory)
            throws MeasurementException, InterruptedException {
        OptionsBuilder options = new OptionsBuilder();
        options.include(IndexLookup.class.getName() + ".lookup")
                .param("kind", kind.name())
                .param("seed", String.valueOf(shape.seed()))
                .param("pairs", String.valueOf(shape.pairs()))
                .param("fanOut", String.valueOf(shape.fanOut()))
                .param("filterSize", String.valueOf(shape.filterSize()))
                .param("missPercent", String.valueOf(missPercent))
                .param("directory", directory.path().toString())
                .forks(1)
                .warmupIterations(parameters.rounds())
                .warmupTime(TimeValue.seconds(1))
                .measurementIterations(parameters.rounds())
                .measurementTime(TimeValue.seconds(1))
                .jvmArgs(jvmArgs())
                .verbosity(VerboseMode.SILENT)
                .shouldFailOnError(true);
        try {
            Collection<RunResult> results = new Runner(options.build()).run();
            if (Thread.interrupted()) {
                throw new InterruptedException("interrupted while JMH ran");
            }
            return results.iterator().next();
        } catch (RunnerException e) {
            throw new MeasurementException("JMH", e);
        }
    }

    /** The collector that moves everything together, so that what is used is what is needed. */
    private String[] jvmArgs() {
        Stream<String> fixed = Stream.of("-Xmx" + parameters.heapMegabytes() + "m", "-XX:+UseSerialGC");
        return Stream.concat(fixed, ChildProcess.inherited().stream()).toArray(String[]::new);
    }
}
