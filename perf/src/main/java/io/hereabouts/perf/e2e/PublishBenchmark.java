package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf e2e publish}, which measures the whole path of a publication: from an MQTT client through the
 * edge, Kafka and the router back to MQTT clients.
 */
@Command(
        name = "publish",
        description = {
            "Measures the latency and throughput of publishing.",
            "One client publishes, with and without an entity. The baselines are plain messages on Mosquitto"
                    + " and on each --baseline."
        },
        footer = {
            "hereabouts perf e2e publish --qos 1",
            "hereabouts perf e2e publish --baseline mqtt://localhost:1884",
            "hereabouts perf e2e publish --set router.threads=2"
        })
final class PublishBenchmark extends Benchmark {
    private static final double MAX_MILLIS = 3;
    private static final int TARGET_RATE = 1_000;
    private static final double MIN_SHARE_WITHOUT_ENTITY = 0.8;

    /**
     * The throughput target for one combination of QoS and number of subscribers. {@code floor} is the required
     * fraction of Mosquitto's throughput, and {@code aim} is the desired fraction.
     */
    private record Share(int qos, int subscribers, double floor, double aim) {}

    private static final List<Share> SHARES =
            List.of(new Share(0, 1, 0.3, 0.6), new Share(1, 1, 1, 2), new Share(1, 20, 2, 4));

    @Mixin
    private StackOptions stack;

    @Mixin
    private LoadOptions load = new LoadOptions(TARGET_RATE, 120, 4_000, 100);

    @Mixin
    private BaselineOptions baselineOptions;

    @Option(
            names = {"-q", "--qos"},
            description = "QoS of publications and subscriptions")
    @Range(min = 0, max = 1)
    private int qos = 1;

    @Option(names = "--subscribers", description = "clients that each get every message")
    @Range(max = 1_000)
    private int subscribers = 1;

    @Option(names = "--entities", description = "entities in the neighborhood")
    @Range(max = TinyWorld.MAX_DETECTORS)
    private int entities = 50;

    private final RunId run = RunId.random();

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (Baselines baselines = baselineOptions.open();
                StackFixture fixture = StackFixture.open(stack, progress);
                TinyWorld world = addWorld(fixture);
                Loads loads = new Loads()) {
            Broker edge = fixture.edge();
            LoadCandidate withEntity =
                    new LoadCandidate("stack", loads.open(edge, plan("spatial", world, true)), edge.cpuTime(), 2);
            LoadCandidate noEntity = new LoadCandidate(
                    "no entity", loads.open(edge, plan("no-entity", world, false)), edge.cpuTime(), 2);
            List<LoadCandidate> others = new ArrayList<>();
            for (Broker broker : baselines.all()) {
                Load plain = loads.open(broker, plan("baseline-" + others.size(), world, false));
                others.add(new LoadCandidate(broker.name(), plain, broker.cpuTime(), 1));
            }
            List<LoadCandidate> all = new ArrayList<>(List.of(withEntity, noEntity));
            all.addAll(others);
            LoadCandidate.compare(all, load, progress, result);
            // Only these ratios compare the same messages on both sides.
            others.forEach(baseline -> noEntity.addRatios(baseline, result));
            addTargets(withEntity, others.get(0), result);
            requireThroughput(noEntity, withEntity, MIN_SHARE_WITHOUT_ENTITY, 1, result);
        }
        result.note("latency: from when a message was due to its arrival at each subscriber; open loop at " + load.rate
                        + "/s")
                .note("throughput: closed loop, " + load.window + " publications in flight");
    }

    private void addTargets(LoadCandidate withEntity, LoadCandidate mosquitto, Result.Builder result) {
        if (load.rate == TARGET_RATE) {
            result.target(Target.atMost(MAX_MILLIS, withEntity.p50()));
        }
        SHARES.stream()
                .filter(share -> share.qos() == qos && share.subscribers() == subscribers)
                .forEach(share -> requireThroughput(withEntity, mosquitto, share.floor(), share.aim(), result));
    }

    private static void requireThroughput(
            LoadCandidate candidate, LoadCandidate reference, double floor, double aim, Result.Builder result) {
        Measurement ratio = candidate.throughputRatio(reference);
        // Targets are upper limits, so the target is the inverse ratio.
        result.target(Target.atMost(1 / floor, reference.throughputRatio(candidate)))
                .note(String.format(
                        Locale.ROOT, "%s: %.2f; at least %.1f, aim %.1f", ratio.of(), ratio.median(), floor, aim));
    }

    private TinyWorld addWorld(StackFixture fixture) throws MeasurementException, InterruptedException {
        progress.line("adding " + entities + " entities, ids " + run.prefix() + "/…");
        return TinyWorld.add(fixture, run.prefix(), entities);
    }

    private Load.Plan plan(String topic, TinyWorld world, boolean withEntity) {
        return Load.Plan.ofAll(run, topic, world, withEntity, subscribers, qos, load.payload, seed);
    }
}
