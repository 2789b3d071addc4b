package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import java.util.ArrayList;
import java.util.List;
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

    @Mixin
    private StackOptions stack;

    @Mixin
    private LoadOptions load = new LoadOptions(1_000, 120, 4_000, 100);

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

    private final BenchmarkRunId run = BenchmarkRunId.random();

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (Baselines baselines = baselineOptions.open();
                StackFixture fixture = StackFixture.openWithPassword(stack, progress);
                TinyWorld world = addWorld(fixture);
                Loads loads = new Loads()) {
            MeasuredBroker edge = fixture.edge();
            LoadCandidate withEntity =
                    new LoadCandidate("stack", loads.open(edge, plan("spatial", world, true)), edge.cpuTime(), 2);
            LoadCandidate noEntity = new LoadCandidate(
                    "no entity", loads.open(edge, plan("no-entity", world, false)), edge.cpuTime(), 2);
            List<LoadCandidate> others = new ArrayList<>();
            for (MeasuredBroker broker : baselines.all()) {
                Load plain = loads.open(broker, plan("baseline-" + others.size(), world, false));
                others.add(new LoadCandidate(broker.name(), plain, broker.cpuTime(), 1));
            }
            List<LoadCandidate> all = new ArrayList<>(List.of(withEntity, noEntity));
            all.addAll(others);
            LoadCandidate.compare(all, load, progress, result);
            // Only these ratios compare the same messages on both sides.
            others.forEach(baseline -> noEntity.addRatios(baseline, result));
        }
        result.note("latency: from when a message was due to its arrival at each subscriber; open loop at " + load.rate
                        + "/s")
                .note("throughput: closed loop, " + load.window + " publications in flight");
        if (stack.kafka() == null) {
            result.note("the stack and Mosquitto require a password, and check each message against an ACL");
        }
    }

    private TinyWorld addWorld(StackFixture fixture) throws MeasurementException, InterruptedException {
        progress.line("adding " + entities + " entities, ids " + run.prefix() + "/…");
        return TinyWorld.add(fixture, run.prefix(), entities);
    }

    private Load.Plan plan(String topic, TinyWorld world, boolean withEntity) {
        return Load.Plan.ofAll(run, topic, world, withEntity, subscribers, qos, load.payload, seed);
    }
}
