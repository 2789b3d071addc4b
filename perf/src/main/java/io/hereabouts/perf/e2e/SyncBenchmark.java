package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.testkit.process.SimulatedDisk;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code perf e2e sync}, which measures what it costs that {@code up} syncs before it acknowledges. */
@Command(
        name = "sync",
        description = {
            "Measures the cost of syncing each write to disk.",
            "Clients publish at QoS 1 to 'up' on this disk, and on a simulated slow disk, which needs Linux and a C"
                    + " compiler. The baseline is 'up' with topics.sync=false."
        },
        footer = {"hereabouts perf e2e sync", "hereabouts perf e2e sync --sync-ms 2"})
final class SyncBenchmark extends Benchmark {

    @Mixin
    private LoadOptions load = new LoadOptions(1_000, 45, 4_000, 100);

    @Option(names = "--sync-ms", description = "milliseconds that the slow disk adds to each sync")
    @Range(max = 100)
    private int syncMillis = 10;

    @Option(names = "--publishers", description = "clients that publish in turn")
    @Range(max = 10_000)
    private int publishers = 100;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (TempDirectory directory = TempDirectory.create();
                Started started = new Started()) {
            Map<String, String> slowDisk = slowDisk(directory);
            LoadCandidate baseline = start("no sync", Map.of("topics.sync", "false"), Map.of(), started);
            List<LoadCandidate> all = List.of(
                    start("sync", Map.of(), Map.of(), started),
                    start("slow sync", Map.of(), slowDisk, started),
                    start("slow sync, 1 partition", Map.of("topics.partitions", "1"), slowDisk, started),
                    baseline);
            LoadCandidate.measure(all, load, progress, result);
            all.subList(0, all.size() - 1).forEach(each -> each.addRatios(baseline, result));
        }
        result.note("slow sync: each fsync, fdatasync and msync takes " + syncMillis + " ms longer")
                .note("latency: from when a message was due to its arrival at the subscriber; open loop at " + load.rate
                        + "/s")
                .note("throughput: closed loop, " + load.window + " publications in flight");
    }

    private Map<String, String> slowDisk(TempDirectory directory) throws MeasurementException {
        try {
            return new SimulatedDisk(directory.path(), Duration.ofMillis(syncMillis)).environment();
        } catch (IOException | RuntimeException e) {
            throw new MeasurementException("cannot build the simulated disk, which needs Linux and 'cc'", e);
        }
    }

    private LoadCandidate start(
            String name, Map<String, String> settings, Map<String, String> environment, Started started)
            throws MeasurementException, InterruptedException {
        StackFixture stack = started.add(StackFixture.start(settings, environment, progress));
        String prefix = BenchmarkRunId.random().prefix();
        Load.Plan plan = new Load.Plan(
                prefix,
                Load.Plan.plainPublishers(publishers),
                Load.Subscriber.ofAll(1, new Load.Subscription(prefix + "/#")),
                /* qos= */ 1,
                load.payload);
        return new LoadCandidate(name, started.add(Load.open(stack.edge(), plan)), 1);
    }
}
