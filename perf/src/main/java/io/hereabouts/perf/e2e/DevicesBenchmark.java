package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.perf.harness.TempDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The same publications to the same subscriber, with the entity once in the topic name and once in a user property. */
@Command(
        name = "devices",
        description = {
            "Measures latency and throughput with entities from a device rule.",
            "The baseline is the same publications with the user property entity."
        })
final class DevicesBenchmark extends Benchmark {

    private static final int ENTITIES = 50;
    private static final double FLOOR = 0.8;

    @Mixin
    private LoadOptions load = new LoadOptions(1_000, 60, 4_000, 100);

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        RunId run = RunId.random();
        try (TempDirectory directory = TempDirectory.create();
                StackFixture fixture = StackFixture.open(withRule(run, directory), progress);
                TinyWorld world = TinyWorld.add(fixture, run.prefix(), ENTITIES);
                Load byTopic = Load.open(fixture.edge(), plan(run, world, "topic", false));
                Load byProperty = Load.open(fixture.edge(), plan(run, world, "property", true))) {
            LoadCandidate ours = new LoadCandidate("topic", byTopic, List.of());
            LoadCandidate theirs = new LoadCandidate("user property", byProperty, List.of());
            LoadCandidate.compare(List.of(ours, theirs), load, progress, result);
            // targets are upper limits, so this one is of the inverse
            result.target(Target.atMost(1 / FLOOR, theirs.throughputRatio(ours)))
                    .note("throughput, topic ÷ user property: at least " + FLOOR + ", aim 1");
        }
    }

    private static StackOptions withRule(RunId run, TempDirectory directory) throws MeasurementException {
        Path file = directory.path().resolve("devices.yaml");
        try {
            Files.writeString(
                    file, "publish: [{topic: '%1$s/topic/{n}', entity: '%1$s/detector/{n}'}]".formatted(run.prefix()));
        } catch (IOException e) {
            throw new MeasurementException("cannot write " + file, e);
        }
        StackOptions stack = new StackOptions();
        stack.settings().put("devices.file", file.toString());
        return stack;
    }

    private Load.Plan plan(RunId run, TinyWorld world, String topic, boolean sendsEntity) {
        String prefix = run.prefix() + "/" + topic;
        var subscriber = new Load.Subscriber(
                List.of(new Load.Subscription(prefix + "/#", world.descriptor(0))), entity -> true, false);
        return new Load.Plan(
                run.value(), prefix, world.detectors(), sendsEntity, 1, List.of(subscriber), 1, load.payload, seed);
    }
}
