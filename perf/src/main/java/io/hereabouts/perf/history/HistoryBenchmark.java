package io.hereabouts.perf.history;

import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.Recorder;
import io.hereabouts.history.RecorderConfig;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Processes;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.perf.harness.TimedRun;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.testkit.process.ChildProcess;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code perf history}, which measures the CPU time and the disk space of the history in SQLite. */
@Command(
        name = "history",
        description = {
            "Measures the CPU time and the disk space of the history.",
            "A recorder with the default settings copies the fixes of a fleet from Kafka to SQLite: live fixes, fixes"
                    + " that parked vans repeat, and a replayed CSV file. The baseline is sqlite3, which imports the"
                    + " same rows into a table with an index.",
            "Then it queries the live fixes: the speeds in a neighborhood by hour, also with sqlite3, and the distance.",
            "With --release, each installation finally replays the file into its own 'up', which records it.",
            "Needs sqlite3 and GNU time."
        },
        footer = {
            "hereabouts perf history --rows 100000",
            "hereabouts perf history --release /opt/hereabouts/bin/hereabouts"
        })
public final class HistoryBenchmark extends Benchmark {

    private static final Duration TIMEOUT = Duration.ofMinutes(20);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final int MESSAGES_OF_A_PARKED_VAN = 10;

    @Option(names = "--rows", description = "fixes of the fleet")
    @Range(min = 1, max = 10_000_000)
    private int rows = 1_000_000;

    @Option(names = "--vans", description = "vehicles of the fleet")
    @Range(min = 1, max = 1_000_000)
    private int vans = 1_000;

    @Option(names = "--rounds", description = "measurements of each step")
    @Range(min = 1, max = 100)
    private int rounds = 3;

    @Option(
            names = "--release",
            paramLabel = "SCRIPT",
            description = "also compare a replay with that of this launcher")
    private @Nullable Path release;

    /** The CPU time of each step for one row in microseconds, in each round. */
    private final Map<String, List<Double>> cpu = new LinkedHashMap<>();

    @Override
    protected Map<String, String> parameters() {
        if (release != null && !Files.isExecutable(release)) {
            throw new IllegalArgumentException("--release is " + release + ", expected the script bin/hereabouts");
        }
        return Map.of();
    }

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (TempDirectory temporary = TempDirectory.create()) {
            FleetFixes fleet = new FleetFixes(rows, vans, seed, System.currentTimeMillis());
            Path log = fleet.writeLog(temporary.path().resolve("log.csv"));
            compareWithSqlite(fleet, log, temporary.path(), result);
            if (release != null) {
                compareWithRelease(release.toAbsolutePath(), log, result);
            }
        } catch (IOException | HistoryException | InvalidSettingsException | ExecutionException | TimeoutException e) {
            throw new MeasurementException("cannot measure the history", e);
        }
    }

    private void compareWithRelease(Path other, Path log, Result.Builder result)
            throws IOException, MeasurementException, InterruptedException {
        StackReplay own = replayIntoUp("up", Processes.launcher(), log, result);
        StackReplay theirs = replayIntoUp("release", other, log, result);
        result.figure(Measurement.single("time of a replay, up ÷ release", "×", own.seconds() / theirs.seconds()))
                .figure(Measurement.single(
                        "CPU time of a replay, up ÷ release", "×", own.cpuSeconds() / theirs.cpuSeconds()));
    }

    private StackReplay replayIntoUp(String name, Path launcher, Path log, Result.Builder result)
            throws IOException, MeasurementException, InterruptedException {
        progress.line("replaying into " + launcher + " up");
        StackReplay replay = StackReplay.of(launcher, log, rows);
        result.figure(Measurement.single(name + ": time to replay and record", "s", replay.seconds()))
                .figure(Measurement.single(name + ": CPU time of the command", "s", replay.commandCpuSeconds()))
                .figure(Measurement.single(name + ": CPU time of the stack", "s", replay.stackCpuSeconds()))
                .invariant(name + ": rows recorded", rows, replay.recorded());
        return replay;
    }

    private void compareWithSqlite(FleetFixes fleet, Path log, Path directory, Result.Builder result)
            throws IOException, MeasurementException, InterruptedException, HistoryException, InvalidSettingsException,
                    ExecutionException, TimeoutException {
        try (ChildProcess broker = Processes.kafka(directory.resolve("kafka"))) {
            String kafka = broker.endpoint("kafka");
            RecorderConfig live = newTopics(kafka, "live");
            fleet.publish(live.kafka(), live.topics(), /* isParked= */ false);
            RecorderConfig parked = newTopics(kafka, "parked");
            // With so many vans, few fixes are repeated within a batch, as when the recorder has caught up.
            new FleetFixes(rows, Math.ceilDiv(rows, MESSAGES_OF_A_PARKED_VAN), seed, fleet.end())
                    .publish(parked.kafka(), parked.topics(), /* isParked= */ true);
            Path messages = fleet.writeMessages(directory.resolve("messages.csv"));
            RecorderConfig replayed = newTopics(kafka, "replayed");
            List<String> target = List.of(
                    "--kafka=" + kafka,
                    "--set=topics.prefix=" + replayed.topics().prefix());
            add(
                    "replay command",
                    StackReplay.run(Processes.launcher(), log, target).cpuSeconds());
            Path history = directory.resolve("history");
            Path baseline = directory.resolve("baseline.db");
            // This run warms up the JIT compiler.
            var _ = record(live, history);
            for (int round = 0; round < rounds; round++) {
                add("sqlite3", importWithSqlite(messages, baseline));
                add("live", record(live, history));
                add("parked", record(parked, directory.resolve("other")));
                add("replayed", record(replayed, directory.resolve("other")));
            }
            long samples = query(fleet, history, baseline);
            cpu.keySet().forEach(step -> result.figure(cpuOf(step)));
            for (String step : List.of("live", "parked", "replayed")) {
                result.figure(Measurement.ratio("CPU time, " + step + " ÷ sqlite3", cpuOf(step), cpuOf("sqlite3")));
            }
            result.figure(Measurement.ratio("CPU time, series ÷ sqlite3", cpuOf("series"), cpuOf("sqlite3 series")))
                    .invariant("series: samples", fleet.countIn(FleetQueries.CITY), samples)
                    .figure(bytesOfARow("live", history.resolve("history.db")))
                    .figure(bytesOfARow("sqlite3", baseline))
                    .invariant("live: rows stored", rows, countRows(history.resolve("history.db")))
                    .invariant("replayed: rows stored", rows, countRows(directory.resolve("other/history.db")));
        }
    }

    /** Creates Kafka topics with a prefix of their own, and returns the default settings of their recorder. */
    private static RecorderConfig newTopics(String kafka, String name)
            throws InvalidSettingsException, ExecutionException, InterruptedException {
        StackSettings settings = Settings.load(
                Optional.empty(), Map.of("kafka.bootstrap-servers", kafka, "topics.prefix", name + "."), Map.of());
        RecorderConfig config = RecorderConfig.of(settings, Settings.kafka(settings), Settings.topics(settings));
        try (TopicAdmin admin = new TopicAdmin(config.kafka(), config.topics())) {
            admin.create(config.topics().fixed());
        }
        return config;
    }

    /** Records all rows into a new history, and returns the CPU time of this process in seconds. */
    private double record(RecorderConfig config, Path history)
            throws IOException, InterruptedException, TimeoutException {
        TempDirectory.delete(Files.createDirectories(history));
        MeterRegistry metrics = new SimpleMeterRegistry();
        Counter recorded = metrics.counter("hereabouts.history.rows", "table", "messages");
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        double before = cpuSeconds();
        try (HistoryDatabase database = HistoryDatabase.embedded(history);
                Recorder _ = Recorder.launch(config, database, metrics)) {
            while (recorded.count() < rows) {
                if (System.nanoTime() - deadline > 0) {
                    throw new TimeoutException("only " + (long) recorded.count() + " rows were recorded");
                }
                Thread.sleep(POLL_INTERVAL);
            }
        }
        return cpuSeconds() - before;
    }

    /** Measures the queries, and returns the number of samples in the series. */
    private long query(FleetFixes fleet, Path history, Path baseline)
            throws IOException, HistoryException, MeasurementException {
        try (HistoryDatabase database = HistoryDatabase.embedded(history, TIMEOUT)) {
            FleetQueries queries = new FleetQueries(new HistoryQueries(database), fleet);
            // These runs warm up the JIT compiler.
            long samples = queries.hourlySpeeds();
            var _ = queries.hourlyDistances();
            for (int round = 0; round < rounds; round++) {
                add(
                        "sqlite3 series",
                        sqlite(baseline, FleetQueries.HOURLY_SPEEDS_IN_SQL).cpuSeconds());
                double start = cpuSeconds();
                samples = queries.hourlySpeeds();
                double between = cpuSeconds();
                var _ = queries.hourlyDistances();
                double end = cpuSeconds();
                add("series", between - start);
                add("distance", end - between);
            }
            return samples;
        }
    }

    private static double cpuSeconds() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos() / 1e9;
    }

    private static double importWithSqlite(Path messages, Path database) throws IOException, MeasurementException {
        Files.deleteIfExists(database);
        return sqlite(
                        database,
                        "CREATE TABLE messages (entity text, time integer, lon real, lat real, topic text, payload text)",
                        "CREATE INDEX by_entity ON messages (entity, time)",
                        ".import --csv '" + messages + "' messages")
                .cpuSeconds();
    }

    private static TimedRun sqlite(Path database, String... commands) throws IOException, MeasurementException {
        return TimedRun.of(database.resolveSibling("."), List.of("sqlite3", database.toString()), List.of(commands));
    }

    private static long countRows(Path history) throws IOException, MeasurementException {
        long count = 0;
        for (String id :
                sqlite(history, "SELECT id FROM segments").output().lines().toList()) {
            count += Long.parseLong(sqlite(history, "SELECT count(*) FROM messages_" + id)
                    .output()
                    .strip());
        }
        return count;
    }

    private Measurement bytesOfARow(String step, Path database) throws IOException {
        return Measurement.single(step + ": disk space of a row", "bytes", (double) Files.size(database) / rows);
    }

    private void add(String step, double seconds) {
        cpu.computeIfAbsent(step, _ -> new ArrayList<>()).add(seconds * 1e6 / rows);
        progress.line(String.format(Locale.ROOT, "  %s: %.1f s", step, seconds));
    }

    private Measurement cpuOf(String step) {
        return new Measurement(step + ": CPU time for a row", "µs", cpu.getOrDefault(step, List.of()));
    }
}
