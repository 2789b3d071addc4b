package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Graph;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.runtime.ops.Started;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code perf e2e rates}, which measures what little traffic costs. */
@Command(
        name = "rates",
        description = {
            "Measures CPU time, latency and disk against the rate of messages.",
            "Devices publish their entity and location at QoS 1 to one subscriber. The baseline is Mosquitto."
        },
        footer = {"hereabouts perf e2e rates", "hereabouts perf e2e rates --release /opt/hereabouts/bin/hereabouts"})
final class RatesBenchmark extends Benchmark {

    @Option(names = "--rates", split = ",", paramLabel = "N", description = "messages per second of all devices")
    @Range(min = 0, max = 1_000_000)
    private List<Integer> rates = List.of(0, 100, 1_000, 3_000, 10_000);

    @Option(names = "--devices", description = "clients that publish in turn")
    @Range(max = 10_000)
    private int devices = 1_000;

    @Option(names = "--payload", description = "random bytes per message")
    @Range(min = PayloadHeader.BYTES, max = 100_000)
    private int payload = 300;

    @Option(names = "--seconds", description = "duration of a round")
    @Range(max = 3_600)
    private int seconds = 10;

    @Option(names = "--warm-up", description = "seconds at the highest rate before the first round")
    @Range(min = 0, max = 3_600)
    private int warmUp = 60;

    @Option(names = "--rounds", description = "rounds at each rate")
    @Range(max = 100)
    private int rounds = 3;

    @Option(names = "--release", paramLabel = "SCRIPT", description = "also compare with 'up' of this launcher")
    private @Nullable Path release;

    @Override
    protected Map<String, String> parameters() {
        if (release != null && !Files.isExecutable(release)) {
            throw new IllegalArgumentException("--release is " + release + ", expected the script bin/hereabouts");
        }
        return Map.of();
    }

    /** One broker with its load, and its rounds by rate. */
    private record Candidate(String name, Load load, Map<Integer, List<Round>> byRate) {

        Measurement figure(int rate, String of, String unit, ToDoubleFunction<Round> value) {
            return Measurement.each(
                    rate + "/s, " + name + ": " + of, unit, byRate.getOrDefault(rate, List.of()), value);
        }
    }

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (Started started = new Started()) {
            StackFixture stack = started.add(StackFixture.open(new StackOptions(), progress));
            List<Candidate> candidates = new ArrayList<>();
            candidates.add(connect("up", stack.edge(), started));
            candidates.add(connect("Mosquitto", started.add(Mosquitto.start()).broker(), started));
            if (release != null) {
                candidates.add(connect(
                        "release",
                        started.add(StackFixture.ofRelease(release, progress)).edge(),
                        started));
            }
            warmUp(candidates, stack, result);
            for (int round = 1; round <= rounds; round++) {
                for (int rate : rates) {
                    progress.line(Progress.round(round, rounds) + ", " + rate + " messages/s");
                    for (Candidate each : candidates) {
                        each.byRate
                                .computeIfAbsent(rate, first -> new ArrayList<>())
                                .add(each.load.atRate(rate, Duration.ofSeconds(seconds)));
                    }
                }
            }
            report(candidates, result);
        }
    }

    private Candidate connect(String name, MeasuredBroker broker, Started started)
            throws MeasurementException, InterruptedException {
        String prefix = BenchmarkRunId.random().prefix();
        List<String> entities =
                IntStream.range(0, devices).mapToObj(d -> "device/" + d).toList();
        Load.Plan plan = new Load.Plan(
                prefix,
                Load.Plan.publishersAbout(entities, TinyWorld::location),
                Load.Subscriber.ofAll(1, new Load.Subscription(prefix + "/#")),
                /* qos= */ 1,
                payload);
        return new Candidate(name, started.add(Load.open(broker, plan)), new HashMap<>());
    }

    /** Warms up the JVMs, and adds the disk space that the stack's messages have taken meanwhile. */
    private void warmUp(List<Candidate> candidates, StackFixture stack, Result.Builder result)
            throws MeasurementException, InterruptedException {
        int rate = Collections.max(rates);
        for (Candidate each : candidates) {
            if (warmUp > 0 && !each.name.equals("Mosquitto")) {
                progress.line("warm-up: " + each.name);
                each.load.atRate(rate, Duration.ofSeconds(warmUp));
            }
        }
        long messages = (long) rate * warmUp;
        stack.bytesByKafkaTopic().forEach((topic, bytes) -> {
            if (messages > 0 && bytes >= messages) {
                result.figure(
                        Measurement.single(rate + "/s, disk of " + topic, "bytes/message", (double) bytes / messages));
            }
        });
    }

    private void report(List<Candidate> candidates, Result.Builder result) {
        for (int rate : rates) {
            compare(candidates, rate, "CPU", "cores", Round::cores, result);
            if (rate > 0) {
                compare(candidates, rate, "p50", "ms", round -> round.millis(50), result);
                compare(candidates, rate, "p99", "ms", round -> round.millis(99), result);
            }
        }
        result.graph(curve(candidates, "cpu", "cores", Round::cores))
                .graph(curve(candidates, "latency", "p50 in ms", round -> round.millis(50)));
        candidates.forEach(each -> each.load.invariants(each.name, result));
    }

    /** Adds a figure of each candidate, and the ratio of the stack to another release. */
    private void compare(
            List<Candidate> candidates,
            int rate,
            String of,
            String unit,
            ToDoubleFunction<Round> value,
            Result.Builder result) {
        List<Measurement> figures = candidates.stream()
                .map(each -> each.figure(rate, of, unit, value))
                .toList();
        figures.forEach(result::figure);
        if (release != null) {
            result.figure(Measurement.ratio(rate + "/s, up ÷ release: " + of, figures.get(0), figures.getLast()));
        }
    }

    private Graph curve(List<Candidate> candidates, String name, String unit, ToDoubleFunction<Round> value) {
        List<Integer> busy = rates.stream().filter(rate -> rate > 0).sorted().toList();
        List<Graph.Line> lines = candidates.stream()
                .map(each -> new Graph.Line(
                        each.name,
                        busy.stream().map(Integer::doubleValue).toList(),
                        busy.stream()
                                .map(rate ->
                                        each.figure(rate, name, unit, value).median())
                                .toList()))
                .toList();
        return new Graph(name, devices + " devices, one subscriber, QoS 1", "messages/s", unit, true, false, lines);
    }
}
