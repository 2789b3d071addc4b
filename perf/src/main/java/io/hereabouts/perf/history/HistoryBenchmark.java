package io.hereabouts.perf.history;

import static java.util.Objects.requireNonNull;

import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.SnapshotSelection;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.KafkaCluster;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.PostgisOptions;
import io.hereabouts.perf.harness.PostgisServer;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.perf.harness.TemporaryDatabase;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.publish.PublicationSink.SinkFailedException;
import io.hereabouts.world.postgis.PostgisConnection;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.postgresql.PGConnection;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code perf history}, which measures the recorder, a track and a snapshot in both databases. */
@Command(
        name = "history",
        description = {
            "Measures how fast history is recorded and queried.",
            "One recorder stores a day of a fleet from Kafka. The baseline is a plain COPY of the same rows. The time"
                    + " for one vehicle's track is then compared with that in a fleet of a hundredth of the size, and"
                    + " the time for a snapshot of the fleet with that in a hundredth of the history."
        },
        footer = "hereabouts perf history --vehicles 1000")
public final class HistoryBenchmark extends Benchmark {

    private static final int TRACKS_PER_ROUND = 50;

    @Mixin
    private PostgisOptions postgis;

    @Option(names = "--vehicles", description = "vehicles, each with 1,000 fixes")
    @Range(min = 100, max = 100_000)
    private int vehicles = 10_000;

    @Option(names = "--rounds", description = "parts in which the day is recorded")
    @Range(max = 1_000)
    private int rounds = 10;

    private long incompleteTracks;
    private long incompleteSnapshots;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (Started started = new Started()) {
            Path directory = started.add(TempDirectory.create()).path();
            KafkaCluster cluster = started.add(KafkaCluster.start(directory, 1, Map.of(), Map.of()));
            cluster.startAll();
            KafkaConnection kafka =
                    KafkaConnection.to(requireNonNull(cluster.stackSettings().get("kafka.bootstrap-servers")));
            Fleet small = open(started, kafka, directory.resolve("small"), vehicles / 100);
            small.record(FleetDay.FIXES_PER_VEHICLE);
            Fleet recent = open(started, kafka, directory.resolve("recent"), vehicles);
            recent.record(FleetDay.FIXES_PER_VEHICLE / 100);
            Fleet large = open(started, kafka, directory.resolve("large"), vehicles);
            measureRecording(large, result);
            compare("track, PostGIS", fleet -> trackMillis(fleet.day, fleet.postgis), large, small, result);
            compare("track, SQLite", fleet -> trackMillis(fleet.day, fleet.sqlite), large, small, result);
            compare("snapshot, PostGIS", fleet -> snapshotMillis(fleet.day, fleet.postgis), large, recent, result);
            compare("snapshot, SQLite", fleet -> snapshotMillis(fleet.day, fleet.sqlite), large, recent, result);
            result.invariant("incomplete tracks", 0, incompleteTracks);
            result.invariant("incomplete snapshots", 0, incompleteSnapshots);
        } catch (IOException
                | GeneralSecurityException
                | ExecutionException
                | TimeoutException
                | SQLException
                | SinkFailedException
                | HistoryException e) {
            throw new MeasurementException("cannot record or query the history", e);
        }
    }

    private record Fleet(FleetDay day, TemporaryDatabase server, HistoryDatabase postgis, HistoryDatabase sqlite) {

        void record(int fixes) throws SinkFailedException, InterruptedException, TimeoutException {
            var unused = day.publishUpTo(fixes);
            day.recordInto(postgis);
            day.recordInto(sqlite);
        }
    }

    private interface TimedQuery {
        double millis(Fleet fleet) throws HistoryException;
    }

    private Fleet open(Started started, KafkaConnection kafka, Path directory, int size)
            throws MeasurementException, ExecutionException, InterruptedException {
        PostgisServer server = postgis.server();
        TemporaryDatabase database = started.add(TemporaryDatabase.create(server));
        return new Fleet(
                new FleetDay(kafka, directory.getFileName() + ".", size, seed),
                database,
                started.add(HistoryDatabase.postgis(
                        PostgisConnection.of(database.url(), server.user(), server.password()))),
                started.add(HistoryDatabase.embedded(directory)));
    }

    private void measureRecording(Fleet fleet, Result.Builder result)
            throws SinkFailedException, InterruptedException, TimeoutException, SQLException, IOException {
        record Rates(double postgis, double copy, double sqlite) {}
        List<Rates> rates = new ArrayList<>();
        for (int round = 1; round <= rounds; round++) {
            progress.line("recording, " + Progress.round(round, rounds));
            byte[] rows = fleet.day.publishUpTo(FleetDay.FIXES_PER_VEHICLE * round / rounds);
            rates.add(new Rates(
                    fleet.day.recordInto(fleet.postgis), copy(rows, fleet.server), fleet.day.recordInto(fleet.sqlite)));
        }
        Measurement recorded = Measurement.each("recorder, PostGIS", "rows/s", rates, Rates::postgis);
        Measurement copied = Measurement.each("COPY", "rows/s", rates, Rates::copy);
        result.figure(recorded)
                .figure(copied)
                .figure(Measurement.ratio("rows/s, recorder ÷ COPY", recorded, copied))
                .figure(Measurement.each("recorder, SQLite", "rows/s", rates, Rates::sqlite));
    }

    /** Copies rows into a table with the columns and indexes of the recorder's table. Returns the rows per second. */
    private static double copy(byte[] rows, TemporaryDatabase database) throws SQLException, IOException {
        try (Connection connection = database.connect()) {
            TemporaryDatabase.execute(
                    connection, "CREATE TABLE IF NOT EXISTS baseline (LIKE history_data.messages_1 INCLUDING ALL)");
            long begin = System.nanoTime();
            long copied = connection
                    .unwrap(PGConnection.class)
                    .getCopyAPI()
                    .copyIn("COPY baseline FROM STDIN", new ByteArrayInputStream(rows));
            return copied * 1e9 / (System.nanoTime() - begin);
        }
    }

    private void compare(String name, TimedQuery query, Fleet large, Fleet small, Result.Builder result)
            throws HistoryException {
        progress.line(name);
        List<Double> inLarge = new ArrayList<>();
        List<Double> inSmall = new ArrayList<>();
        // The first half of the rounds is the warm-up.
        for (int round = 0; round < 2 * rounds; round++) {
            inLarge.add(query.millis(large));
            inSmall.add(query.millis(small));
        }
        Measurement many = new Measurement(name + ", large history", "ms", inLarge.subList(rounds, 2 * rounds));
        Measurement few = new Measurement(name + ", small history", "ms", inSmall.subList(rounds, 2 * rounds));
        result.figure(many).figure(few).figure(Measurement.ratio(name + ", large ÷ small", many, few));
    }

    private double snapshotMillis(FleetDay day, HistoryDatabase database) throws HistoryException {
        var selection = new SnapshotSelection(
                day.randomTime(), /* maxAge= */ null, new EntityPattern("", /* prefix= */ true), /* inside= */ null);
        List<String> found = new ArrayList<>();
        long begin = System.nanoTime();
        var unused = new HistoryQueries(database).snapshot(selection, Instant.now(), (id, state) -> found.add(id));
        incompleteSnapshots += found.size() == vehicles ? 0 : 1;
        return (System.nanoTime() - begin) / 1e6;
    }

    private double trackMillis(FleetDay day, HistoryDatabase database) throws HistoryException {
        HistoryQueries queries = new HistoryQueries(database);
        long begin = System.nanoTime();
        for (int i = 0; i < TRACKS_PER_ROUND; i++) {
            int fixes = queries.track(day.randomVehicle(), FleetDay.DAY, null, 10_000)
                    .items()
                    .size();
            incompleteTracks += fixes == FleetDay.FIXES_PER_VEHICLE ? 0 : 1;
        }
        return (System.nanoTime() - begin) / 1e6 / TRACKS_PER_ROUND;
    }
}
