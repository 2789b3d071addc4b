package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Range;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Option;

/** The options of the benchmarks that run {@link DeviceLoad} against a {@link FleetStack}. */
final class FleetOptions implements Benchmark.Options {
    @Option(names = "--window", description = "devices that connect at the same time")
    @Range(max = FleetStack.MAX_WINDOW)
    int window = 500;

    @Option(names = "--logs", paramLabel = "DIR", description = "keep the log of each process in this directory")
    Path logs = Path.of("target", "perf-logs");

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            showDefaultValue = Visibility.NEVER,
            description = "a setting of all processes")
    Map<String, String> settings = new LinkedHashMap<>();

    @Override
    public Map<String, String> parameters() {
        return StackOptions.withoutSecrets(settings);
    }
}
