package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryMove;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.WallClock;
import io.hereabouts.world.postgis.PostgisConnection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Backs up and restores each {@link Sample} that has a SQLite file, and copies the restored history to PostGIS. */
final class SampleMoveIT {

    /** The tables that change. A migration renames old segments, and the move measures their sizes anew. */
    private static final String OTHER_TABLES = "'flyway_schema_history', 'segments'";

    static Stream<Sample> samples() throws IOException {
        return Sample.all().stream().filter(sample -> sample.isSince("3.0.0") && !sample.withPostgis());
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("samples")
    void shouldKeepEveryValueOfAnOldHistoryThroughABackupAndAMove(Sample sample, @TempDir Path directory)
            throws Exception {
        sample.unpack(directory);
        TestPostgis.Database database = TestPostgis.shared().newDatabase();

        run("backup", directory, "data");
        run("restore", directory, "restored");
        try (HistoryDatabase sqlite = HistoryDatabase.embedded(directory.resolve("restored/history"));
                HistoryDatabase postgis = HistoryDatabase.postgis(
                        PostgisConnection.of(database.url(), database.user(), database.password()))) {
            HistoryMove.copy(sqlite, postgis, Optional.empty(), line -> {});
        }

        try (Connection old =
                        DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("data/history/history.db"));
                Connection moved = DriverManager.getConnection(database.url(), database.user(), database.password())) {
            List<String> tables = rows(
                    old, "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT IN (" + OTHER_TABLES + ")");
            assertThat(tables).contains("messages_1", "events", "visits", "checkpoints");
            for (String table : tables) {
                String select =
                        "SELECT " + String.join(", ", rows(old, "SELECT name FROM pragma_table_info('" + table + "')"));
                assertThat(rows(moved, select + " FROM history_data." + table))
                        .as(table)
                        .containsExactlyInAnyOrderElementsOf(rows(old, select + " FROM " + table));
            }
            String segments = "SELECT id, topic_filters, replayed, first_time, last_time, last_arrived FROM ";
            assertThat(rows(moved, segments + "history_data.segments"))
                    .isNotEmpty()
                    .containsExactlyInAnyOrderElementsOf(rows(old, segments + "segments"));
        }
    }

    @Test
    @Tag("slow")
    @EnabledOnOs(value = OS.LINUX, disabledReason = "libfaketime is loaded with LD_PRELOAD")
    void shouldRunARestoredSampleOnPostgis(@TempDir Path directory) throws Exception {
        Sample sample = Sample.in(Sample.DIRECTORY, "4.2.0", /* withPostgis= */ false);
        sample.unpack(directory);
        Files.move(directory.resolve("data"), directory.resolve("old"));
        run("backup", directory, "old");
        run("restore", directory, "data");
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        Files.writeString(
                directory.resolve(SampleSystem.SETTINGS),
                "world.kind=postgis\nworld.postgis.url=%s\nworld.postgis.user=%s\nworld.postgis.password=%s\n"
                        .formatted(database.url(), database.user(), database.password()),
                StandardOpenOption.APPEND);
        Instant stoppedAt = Instant.parse(Files.readString(directory.resolve(Sample.STOPPED_AT)));
        WallClock clock = new WallClock(directory);
        clock.step(Duration.between(Instant.now(), stoppedAt.plus(Duration.ofHours(2))));
        var system = new SampleSystem(sample, Launcher.home(), directory, clock.environment());

        try (ShellCommand up = system.start("up --config " + SampleSystem.SETTINGS, "console: ")) {
            assertThat(up.output()).contains("rows of history to");
            new SampleCheck(sample, system, directory, stoppedAt, clock).assertAll();
        }
    }

    private static void run(String command, Path directory, String data) {
        CommandResult result = CommandResult.of(new String[] {
            command, directory.resolve("backup.tar.zst").toString(), "--set=data=" + directory.resolve(data)
        });
        assertThat(result.code()).as(result.err()).isZero();
    }

    /** Returns each row as a text, with times and booleans as SQLite stores them. */
    private static List<String> rows(Connection database, String query) throws SQLException {
        List<String> rows = new ArrayList<>();
        try (Statement statement = database.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            while (row.next()) {
                List<String> values = new ArrayList<>();
                for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
                    values.add(
                            switch (row.getObject(i)) {
                                case null -> "NULL";
                                case Timestamp time ->
                                    String.valueOf(time.toInstant().toEpochMilli());
                                case Boolean flag -> flag ? "1" : "0";
                                case byte[] bytes -> HexFormat.of().formatHex(bytes);
                                case Object other -> other.toString();
                            });
                }
                rows.add(String.join("|", values));
            }
        }
        return rows;
    }
}
