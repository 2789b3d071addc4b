package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.CommandResult;
import io.hereabouts.cli.launcher.Component;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryMove;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.testkit.postgis.TestPostgis;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests processes and commands whose settings select another world model than the system uses. */
class WorldIdentityIT {
    private Cluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new Cluster(directory, 1);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldRefuseAnotherWorldModelUntilTheSystemIsSwitched() throws Exception {
        String[] postgis = newDatabase();
        assertThat(run("world list").code())
                .as("reading chooses no world model")
                .isZero();
        Component.start(Component.Kind.RESOLVER, cluster.settings(postgis), waitsFor -> {})
                .close();

        assertRefused(run("world generate"), "uses the world model in PostGIS");
        assertRefused(run("world list"), "uses the world model in PostGIS");
        assertRefused(run("world generate", newDatabase()), "uses the world model in PostGIS");
        assertThatThrownBy(() -> Component.start(Component.Kind.CONSOLE, cluster.settings(), waitsFor -> {}))
                .hasMessageContaining("uses the world model in PostGIS");
        assertThat(run("doctor -p 1").out()).containsPattern("FAILED +world .*uses the world model in PostGIS");
        assertThat(run("world generate", postgis).code()).isZero();

        assertThat(run("world generate", "world.switch=true").code()).isZero();

        assertThat(run("world list").out()).contains("detector");
        List<String> identities = new ArrayList<>();
        TopicReader.readAll(
                cluster.kafka, cluster.topics.rules(), each -> identities.add(new String(each.value(), UTF_8)));
        assertThat(identities)
                .as("what a release before 5.0.0 takes for another world model, and prints")
                .last()
                .isEqualTo("memory (stored in a format that needs Hereabouts 5.0.0 or newer:"
                        + " start that release, and do not set world.switch)");
        assertRefused(run("world generate", postgis), "uses the world model in memory");
    }

    @Test
    void shouldLetOnlyTheConsoleMoveToPostgisAndNeverMixTwoWorldModels() throws Exception {
        assertThat(run("world generate").code()).isZero();
        String categories = run("world list").out();
        TestPostgis.Database used = TestPostgis.shared().newDatabase();
        String[] postgis = newDatabase();
        run("world list", settingsOf(used));
        used.sql("INSERT INTO hereabouts.entity (id, geom, categories) VALUES ('a', 'SRID=4326;POINT(1 2)', '{b}')");

        assertRefused(run("world generate", switching(postgis)), "start 'up' or the console first");
        assertThatThrownBy(() -> start(Component.Kind.RESOLVER, switching(postgis)))
                .hasMessageContaining("start 'up' or the console first");
        assertThatThrownBy(() -> start(Component.Kind.CONSOLE, postgis)).hasMessageContaining("stop all processes");
        assertThatThrownBy(() -> start(Component.Kind.CONSOLE, settingsOf(used)))
                .hasMessageContaining("already has entities or a history");
        assertThat(used.sql("SELECT id FROM hereabouts.entity")).isEqualTo("a");

        assertThatThrownBy(() -> start(Component.Kind.CONSOLE, switching(postgis)))
                .hasMessageContainingAll("no history in " + history(), "world.move-without-history=true");
        assertThat(run("world list").out()).isEqualTo(categories);

        start(Component.Kind.CONSOLE, with(switching(postgis), "world.move-without-history=true"));

        assertThat(run("world list", postgis).out().lines().filter(line -> !line.contains("version")))
                .isEqualTo(categories
                        .lines()
                        .filter(line -> !line.contains("version"))
                        .toList());
        assertRefused(run("world list"), "uses the world model in PostGIS");
    }

    @Test
    void shouldLetOneOfTwoConsolesMoveAndLeaveNoHistoryThatErasingWouldMiss() throws Exception {
        assertThat(run("world generate").code()).isZero();
        try (Component _ = Component.start(Component.Kind.CONSOLE, cluster.settings(), waitsFor -> {})) {
            await().ignoreExceptionsInstanceOf(SQLException.class)
                    .until(() -> updateHistory("UPDATE checkpoints SET topic_id = topic_id") > 0);
        }
        String[] postgis = switching(newDatabase());
        updateHistory("UPDATE checkpoints SET topic_id = 'other-' || topic_id");
        assertThatThrownBy(() -> start(Component.Kind.CONSOLE, postgis))
                .hasMessageContainingAll(history().toString(), "was recorded from another Kafka");
        updateHistory("UPDATE checkpoints SET topic_id = substr(topic_id, length('other-') + 1)");

        String[] superseded = switching(newDatabase());
        Runnable interrupt = () -> {
            throw new IllegalStateException("interrupted");
        };

        assertThatThrownBy(() -> move(
                        superseded,
                        () -> assertThatThrownBy(() -> move(postgis, interrupt)).hasMessageContaining("interrupted")))
                .hasMessageContaining("another process has begun a move to another database");
        assertThat(history().resolve("history.db")).exists();
        move(
                postgis,
                () -> assertThatThrownBy(() -> move(postgis, interrupt))
                        .hasMessageContaining("another process is moving"));

        try (Stream<Path> files = Files.walk(cluster.directory)) {
            assertThat(files).noneMatch(file -> file.toString().contains("history.db"));
        }
        createHistory();
        assertThatThrownBy(() -> start(Component.Kind.CONSOLE, postgis))
                .hasMessageContainingAll(history().toString(), "erasing would not reach", "PostGIS may lack");
        assertThat(history().resolve("history.db")).exists();
    }

    private Path history() {
        return cluster.directory.resolve("data/history");
    }

    private int updateHistory(String sql) throws SQLException {
        try (var connection =
                        DriverManager.getConnection("jdbc:sqlite:" + history().resolve("history.db"));
                var statement = connection.createStatement()) {
            statement.execute("PRAGMA busy_timeout = 60000");
            return statement.executeUpdate(sql);
        }
    }

    private void createHistory() throws Exception {
        try (HistoryDatabase history = HistoryDatabase.embedded(history())) {
            assertThat(HistoryMove.isUsed(history)).isFalse();
        }
    }

    /** Starts and stops a console, and runs an action when that console has begun to move the system. */
    private void move(String[] settings, Runnable meanwhile) throws Exception {
        Component.start(Component.Kind.CONSOLE, cluster.settings(settings), line -> {
                    if (line.equals("moving the world model to PostGIS")) {
                        meanwhile.run();
                    }
                })
                .close();
    }

    private void start(Component.Kind kind, String... settings) throws Exception {
        Component.start(kind, cluster.settings(settings), waitsFor -> {}).close();
    }

    private static String[] switching(String[] settings) {
        return with(settings, "world.switch=true");
    }

    private static String[] with(String[] settings, String more) {
        return Stream.concat(Stream.of(settings), Stream.of(more)).toArray(String[]::new);
    }

    private static void assertRefused(CommandResult result, String reason) {
        assertThat(result.code()).as(result.out()).isEqualTo(1);
        assertThat(result.err()).contains(reason, "world.kind", "world.switch=true");
    }

    private static String[] newDatabase() {
        return settingsOf(TestPostgis.shared().newDatabase());
    }

    private static String[] settingsOf(TestPostgis.Database database) {
        return new String[] {
            "world.kind=postgis",
            "world.postgis.url=" + database.url(),
            "world.postgis.user=" + database.user(),
            "world.postgis.password=" + database.password()
        };
    }

    private CommandResult run(String command, String... settings) {
        return CommandResult.of(
                command.split(" "),
                cluster.settingsByKey(settings).entrySet().stream()
                        .map(setting -> "--set=" + setting)
                        .toArray(String[]::new));
    }
}
