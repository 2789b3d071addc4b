package io.hereabouts.perf.history;

import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Processes;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.perf.harness.TimedRun;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * One replay into a new {@code up}, from the start of the command until the history has all rows. Immutable.
 *
 * @param commandCpuSeconds the CPU time of {@code replay}
 * @param stackCpuSeconds the CPU time of {@code up}, which has Kafka, the router, the tracker and the recorder
 */
record StackReplay(double seconds, double commandCpuSeconds, double stackCpuSeconds, long recorded) {

    /** Version 4.2.0 records nothing without a rule. */
    private static final String RULES = "history: {fleet: {topic: 'fleet/#', keep: 30d}}";

    private static final String RECORDED = "hereabouts_history_rows_total{table=\"messages\"}";
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    /** Replays the file of {@link FleetFixes#writeLog} with the commands of one launcher script. */
    static StackReplay of(Path launcher, Path log, int rows)
            throws IOException, MeasurementException, InterruptedException {
        try (TempDirectory directory = TempDirectory.create();
                ChildProcess up = Processes.launch(launcher, "up", Map.of())
                        .settings(Map.of("data", directory.path().resolve("up")))
                        .settings(Map.of("kafka.port", 0, "mqtt.port", 0, "http.port", 0, "console.port", 0))
                        .start()) {
            Processes.awaitReady(up);
            Path rules = Files.writeString(directory.path().resolve("rules.yaml"), RULES);
            var _ = TimedRun.of(
                    directory.path(),
                    List.of(launcher.toString(), "rules", "apply", rules.toString()),
                    List.of("--console=http://localhost:" + up.port("console")));
            Duration cpuBefore = up.cpuTime();
            long start = System.nanoTime();
            TimedRun command = run(launcher, log, List.of("--kafka=localhost:" + up.port("kafka")));
            long recorded = awaitRecorded(new Http(up.port("http")), rows);
            return new StackReplay(
                    (System.nanoTime() - start) / 1e9,
                    command.cpuSeconds(),
                    up.cpuTime().minus(cpuBefore).toNanos() / 1e9,
                    recorded);
        }
    }

    /** Runs only the command {@code replay}, with options that name its Kafka. */
    static TimedRun run(Path launcher, Path log, List<String> options) throws IOException, MeasurementException {
        Path mapping = Files.writeString(log.resolveSibling("mapping.yaml"), FleetFixes.MAPPING);
        return TimedRun.of(
                log.resolveSibling("."),
                List.of(launcher.toString(), "replay", log.toString(), "--mapping=" + mapping),
                options);
    }

    /** Returns the number of recorded rows, which is too low after a timeout. */
    private static long awaitRecorded(Http up, int rows) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            long recorded = up.metrics().getOrDefault(RECORDED, 0.0).longValue();
            if (recorded >= rows || System.nanoTime() - deadline > 0) {
                return recorded;
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    double cpuSeconds() {
        return commandCpuSeconds + stackCpuSeconds;
    }
}
