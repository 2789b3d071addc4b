package io.hereabouts.perf.chaos;

import io.hereabouts.perf.harness.Graph;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.ProcessUsage;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Disk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;

/** The time series of each {@link Resource} of each process during a soak run. Not thread-safe. */
final class ResourceSamples {

    private static final double MEBIBYTE = 1 << 20;
    private static final int MIN_SAMPLES = 3;

    private final List<Double> minutes = new ArrayList<>();
    private final Map<Resource, Map<String, List<Double>>> series = new EnumMap<>(Resource.class);

    /**
     * Takes one sample of every process of the stack. If a process does not answer, nothing is recorded.
     *
     * @param minute the time since the start of the run
     * @return the sample as a line of text, with heap/threads/file handles/disk for each process
     */
    String take(ChaosStack stack, double minute) throws MeasurementException, InterruptedException {
        Map<String, ProcessUsage> usages = new TreeMap<>();
        for (Map.Entry<String, ChildProcess> process : stack.processes().entrySet()) {
            usages.put(process.getKey(), ProcessUsage.of(process.getValue()));
        }
        minutes.add(minute);
        StringJoiner line = new StringJoiner(", ");
        usages.forEach((process, usage) -> {
            Path data = stack.data(process);
            long disk = Files.exists(data) ? Disk.allocatedMegabytes(data) : 0;
            double heap = usage.heapBytes() / MEBIBYTE;
            add(Resource.HEAP, process, heap);
            add(Resource.THREADS, process, (double) usage.threads());
            add(Resource.FILES, process, (double) usage.fileHandles());
            add(Resource.DISK, process, (double) disk);
            line.add(String.format(
                    Locale.ROOT, "%s %.2f/%d/%d/%d", process, heap, usage.threads(), usage.fileHandles(), disk));
        });
        return line.toString();
    }

    private void add(Resource resource, String process, double value) {
        series.computeIfAbsent(resource, first -> new TreeMap<>())
                .computeIfAbsent(process, first -> new ArrayList<>())
                .add(value);
    }

    /**
     * Adds a graph for each resource to the result, and a figure and a growth limit for each resource and process.
     * With fewer than three samples, adds a violated invariant instead.
     */
    void report(Result.Builder result) {
        if (minutes.size() < MIN_SAMPLES) {
            result.invariant("samples, to tell whether anything levels off", MIN_SAMPLES, minutes.size());
            return;
        }
        series.forEach((resource, processes) -> {
            List<Graph.Line> lines = new ArrayList<>();
            processes.forEach((process, samples) -> {
                result.figure(new Measurement(process + ", " + resource.title(), resource.unit(), samples));
                // The console's disk holds the history, which is meant to grow.
                if (resource != Resource.DISK || !process.equals(ScheduledFault.Kind.CONSOLE.toString())) {
                    result.limit(resource.growth(process, samples));
                }
                lines.add(new Graph.Line(process, minutes, samples));
            });
            result.graph(new Graph(
                    "soak-" + resource,
                    "Soak run: " + resource.title(),
                    "minutes",
                    resource.unit(),
                    false,
                    false,
                    lines));
        });
    }
}
