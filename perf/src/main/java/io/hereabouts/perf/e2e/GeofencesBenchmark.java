package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf e2e geofences}. It sends the same publications to the same number of subscribers, who select
 * them once by geofences and once by neighborhoods.
 */
@Command(
        name = "geofences",
        description = {
            "Measures latency and throughput with geofences.",
            "The baseline is the same fan-out with neighborhoods."
        },
        footer = "hereabouts perf e2e geofences --subscribers 10")
final class GeofencesBenchmark extends Benchmark {

    private static final int ENTITIES = 50;

    @Mixin
    private StackOptions stack;

    @Mixin
    private LoadOptions load = new LoadOptions(1_000, 60, 800, 100);

    @Option(names = "--subscribers", description = "clients that each get every message")
    @Range(max = 1_000)
    private int subscribers = 10;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        BenchmarkRunId run = BenchmarkRunId.random();
        try (StackFixture fixture = StackFixture.open(stack, progress);
                TinyWorld world = TinyWorld.add(fixture, run.prefix(), ENTITIES);
                Load fenced = Load.open(fixture.edge(), byGeofences(run, world), TinyWorld::location);
                Load named = Load.open(
                        fixture.edge(),
                        Load.Plan.ofAll(run, "neighborhoods", world, true, subscribers, 1, load.payload, seed))) {
            LoadCandidate ours = new LoadCandidate("geofences", fenced, Optional::empty, 1);
            LoadCandidate theirs = new LoadCandidate("neighborhoods", named, Optional::empty, 1);
            LoadCandidate.compare(List.of(ours, theirs), load, progress, result);
        }
    }

    private Load.Plan byGeofences(BenchmarkRunId run, TinyWorld world) {
        String prefix = run.prefix() + "/geofences";
        List<Load.Subscriber> all = IntStream.range(0, subscribers)
                .mapToObj(number -> new Load.Subscriber(
                        List.of(new Load.Subscription(
                                List.of(UserPropertyNames.DEFAULT.geofence(), "CIRCLE (0 0, " + (1_000 + number) + ")"),
                                prefix + "/#")),
                        entity -> true))
                .toList();
        return new Load.Plan(run.value(), prefix, world.detectors(), true, 1, all, 1, load.payload, seed);
    }
}
