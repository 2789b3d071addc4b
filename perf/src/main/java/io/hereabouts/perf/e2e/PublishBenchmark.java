package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.replay.mqtt.MqttAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The whole path of a publication, from MQTT client through Kafka and the router to MQTT clients. */
@Command(
        name = "publish",
        description = {
            "Measures latency and throughput from one publisher to its subscribers.",
            "The baseline is the same clients on HiveMQ CE in memory, without Hereabouts."
        })
final class PublishBenchmark extends Benchmark {
    private static final double MAX_TIMES_PLAIN = 4;
    private static final double MAX_MILLIS = 3;
    private static final int TARGET_RATE = 1_000;

    /** The throughput ÷ the baseline's that is required, and that is aimed at. */
    private record Share(int qos, int subscribers, double floor, double aim) {}

    private static final List<Share> SHARES =
            List.of(new Share(0, 1, 0.3, 0.6), new Share(1, 1, 0.4, 0.9), new Share(1, 20, 0.5, 1.0));

    @Mixin
    private StackOptions stack;

    @Mixin
    private LoadOptions load = new LoadOptions(TARGET_RATE, 120, 4_000, 100);

    @Mixin
    private BaselineOptions baseline;

    @Option(names = "--subscribers", description = "clients that each get every message")
    @Range(max = 1_000)
    private int subscribers = 1;

    @Option(names = "--entities", description = "entities in the neighborhood")
    @Range(max = TinyWorld.MAX_DETECTORS)
    private int entities = 50;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        RunId run = RunId.random();
        try (StackFixture fixture = StackFixture.open(stack, progress)) {
            MqttAddress plainBroker = plainBroker(fixture, result);
            progress.line("adding " + entities + " entities, ids " + run.prefix() + "/…");
            try (TinyWorld world = TinyWorld.add(fixture, run.prefix(), entities);
                    Load spatial = Load.open(fixture.edge(), plan(run, world, true));
                    Load plain = Load.open(plainBroker, plan(run, world, false))) {
                LoadCandidate ours = candidate("stack", spatial, fixture::stackCpu);
                LoadCandidate theirs = candidate("plain", plain, fixture::plainCpu);
                LoadCandidate.compare(List.of(ours, theirs), load, progress, result);
                if (load.rate == TARGET_RATE) {
                    result.target(Target.atMost(MAX_TIMES_PLAIN, ours.p50Ratio(theirs)))
                            .target(Target.atMost(MAX_MILLIS, ours.p50()));
                }
                SHARES.stream()
                        .filter(share -> share.qos() == baseline.qos && share.subscribers() == subscribers)
                        // targets are upper limits, so this one is of the inverse
                        .forEach(share -> result.target(Target.atMost(1 / share.floor(), theirs.throughputRatio(ours)))
                                .note("throughput, stack ÷ plain: at least " + share.floor() + ", aim " + share.aim()));
            }
        }
        result.note("latency: from when a message was due to its arrival at each subscriber; open loop at " + load.rate
                        + "/s")
                .note("throughput: closed loop, " + load.window + " publications in flight");
    }

    private MqttAddress plainBroker(StackFixture fixture, Result.Builder result)
            throws MeasurementException, InterruptedException {
        Optional<MqttAddress> named = baseline.plain();
        if (named.isPresent()) {
            return named.get();
        }
        if (fixture.isExternal()) {
            result.note(
                    "plain: no plain broker was named, so these are messages without entity on the stack's own edge");
            return fixture.edge();
        }
        return fixture.plainBroker();
    }

    private Load.Plan plan(RunId run, TinyWorld world, boolean spatial) {
        return Load.Plan.ofAll(
                run, spatial ? "spatial" : "plain", world, spatial, subscribers, baseline.qos, load.payload, seed);
    }

    private static LoadCandidate candidate(String name, Load clients, Supplier<Optional<Duration>> cpu) {
        Supplier<Optional<Double>> micros = () -> cpu.get().map(time -> time.toNanos() / 1e3);
        return new LoadCandidate(
                name, clients, List.of(new LoadCandidate.Cost("process CPU per publication", "µs", micros)));
    }
}
