package io.hereabouts.perf.e2e;

import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code perf e2e history}, which measures what recording in the embedded database costs deliveries. */
@Command(
        name = "history",
        description = {
            "Measures the cost of recording all messages in 'up'.",
            "Two stacks with a tracker and a console get the same load in turns. Only one of them has a history rule."
        },
        footer = "hereabouts perf e2e history --vehicles 10000")
final class RecordingBenchmark extends Benchmark {

    private static final int PUBLISHERS = 100;
    private static final Duration MAX_BACKLOG = Duration.ofMinutes(10);

    @Mixin
    private LoadOptions load = new LoadOptions(1_000, 40, 4_000, 100).withSeconds(15);

    @Option(names = "--vehicles", description = "entities that publish")
    @Range(max = 500_000)
    private int vehicles = 1_000;

    /** @param consumers the consumer groups that must keep up with the publications */
    private record Stack(Load load, Wiring wiring, ConsumerGroups groups, List<String> consumers) {}

    /** @param sustained the deliveries per second, if the time includes working off all backlogs */
    private record Outcome(Round round, double sustained) {}

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (Started started = new Started()) {
            Stack recording = start(started, /* records= */ true);
            Stack plain = start(started, /* records= */ false);
            List<Outcome> with = new ArrayList<>();
            List<Outcome> without = new ArrayList<>();
            progress.line("warm-up");
            publish(recording, Duration.ofSeconds(load.warmUp));
            publish(plain, Duration.ofSeconds(load.warmUp));
            for (int round = 1; round <= load.rounds; round++) {
                progress.line(Progress.round(round, load.rounds));
                with.add(publish(recording, load.roundLength()));
                without.add(publish(plain, load.roundLength()));
            }
            recording.load.invariants(
                    "recorded", with.stream().map(Outcome::round).toList(), result);
            plain.load.invariants(
                    "not recorded", without.stream().map(Outcome::round).toList(), result);
            result.invariant("rows", recording.load.received(), rows(recording));
            Figures figures = new Figures(result, progress);
            compare(figures, "deliveries", with, without, outcome -> outcome.round.rate());
            compare(figures, "deliveries until no backlog is left", with, without, Outcome::sustained);
        } catch (IOException | InvalidSettingsException | ExecutionException | SQLException e) {
            throw new MeasurementException("cannot measure the stack", e);
        }
    }

    private static void compare(
            Figures figures, String name, List<Outcome> with, List<Outcome> without, Function<Outcome, Double> rate) {
        figures.ratio(
                name + ", recorded ÷ not recorded",
                figures.add(name + ", recorded", "/s", with.stream().map(rate).toList()),
                figures.add(
                        name + ", not recorded",
                        "/s",
                        without.stream().map(rate).toList()));
    }

    private Stack start(Started started, boolean records)
            throws MeasurementException, InterruptedException, IOException, InvalidSettingsException {
        Path rules = started.add(TempDirectory.create()).path().resolve("rules.yaml");
        Files.writeString(rules, records ? "history: {all: {topic: '#'}}" : "{}");
        StackFixture fixture = started.add(StackFixture.open(
                StackOptions.of(Map.of("rules.file", rules.toString(), "console.port", "0")), progress));
        Load.Plan plan = Load.Plan.toOne(vehicles, PUBLISHERS, /* qos= */ 1, load.payload);
        Wiring wiring = fixture.wiring();
        TopicCatalogue topics = wiring.topics();
        return new Stack(
                started.add(Load.open(fixture.edge(), plan, vehicle -> new Location(13.4, 52.5))),
                wiring,
                new ConsumerGroups(started.add(Admin.create(wiring.kafka().base("perf")))),
                records ? List.of(topics.trackerGroup(), topics.recorderGroup()) : List.of(topics.trackerGroup()));
    }

    private Outcome publish(Stack stack, Duration duration)
            throws MeasurementException, InterruptedException, ExecutionException {
        long begin = System.nanoTime();
        Round round = stack.load.saturate(load.window, duration);
        for (String group : stack.consumers) {
            while (stack.groups.lag(group, stack.wiring.topics().publications()) > 0) {
                if (System.nanoTime() - begin > duration.plus(MAX_BACKLOG).toNanos()) {
                    throw new MeasurementException("the consumer group " + group + " does not catch up");
                }
                TimeUnit.MILLISECONDS.sleep(100);
            }
        }
        return new Outcome(round, round.delivered() * 1e9 / (System.nanoTime() - begin));
    }

    private static long rows(Stack stack) throws SQLException {
        Path file = stack.wiring.settings().data().resolve("history/history.db");
        long rows = 0;
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
                Statement statement = connection.createStatement();
                ResultSet tables = connection.getMetaData().getTables(null, null, "messages_%", null)) {
            while (tables.next()) {
                try (ResultSet count =
                        statement.executeQuery("SELECT count(*) FROM " + tables.getString("TABLE_NAME"))) {
                    count.next();
                    rows += count.getLong(1);
                }
            }
        }
        return rows;
    }
}
