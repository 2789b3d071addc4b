package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.CommandResult;
import io.hereabouts.cli.launcher.Component;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.Http;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the recorder reports a full disk, and records everything without a restart once there is space. */
class HistoryFullDiskIT {

    private static final int MESSAGES = 120;

    @TempDir
    Path directory;

    @TempDir
    Path mountPoint;

    private Cluster cluster;
    private SmallDisk disk;

    @BeforeEach
    void mount() throws Exception {
        cluster = new Cluster(directory, 1);
        disk = cluster.add(SmallDisk.mountOrSkip(mountPoint));
        Files.write(mountPoint.resolve("other"), new byte[44 << 20]);
        cluster.applyRules("history: {all: {}}");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldReportAFullDiskAndLoseNothing() throws Exception {
        fillAndEnlarge("disk is full", "data=" + disk.directory());
    }

    @Test
    void shouldDeleteHistoryBeyondItsSizeLimit() throws Exception {
        Component console = cluster.add(
                Component.start(Component.Kind.CONSOLE, cluster.settings("history.max-bytes=2000000"), waitsFor -> {}));
        ApiClient api = new ApiClient(console.consoleUrl().orElseThrow(), "Accept", "*/*");

        replaySixMegabytes();

        await().untilAsserted(
                        () -> assertThat(new Http(console.httpPort()).metrics().get("hereabouts_history_trims_total"))
                                .isPositive());
        await().untilAsserted(() -> assertThat(recorded(api)).isLessThan(MESSAGES / 3));
    }

    @Test
    @Tag("chaos")
    void shouldReportAFullTablespaceOfPostgisAndLoseNothing() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        Path location = Files.createDirectory(disk.directory());
        Files.setOwner(
                location,
                Files.getOwner(Path.of(database.sql("SHOW data_directory").strip())));
        database.sql("CREATE TABLESPACE " + database.name() + " LOCATION '" + location + "'");
        database.sql("ALTER DATABASE " + database.name() + " SET default_tablespace = " + database.name());
        // The shared server would crash at its next checkpoint if it still had files on the unmounted disk.
        cluster.<AutoCloseable>add(() -> {
            database.sql("DROP SCHEMA IF EXISTS history_data, hereabouts CASCADE");
            database.sql("DROP TABLESPACE " + database.name());
        });
        String[] settings = {
            "world.kind=postgis",
            "world.postgis.url=" + database.url(),
            "world.postgis.user=" + database.user(),
            "world.postgis.password=" + database.password()
        };
        cluster.add(Component.start(Component.Kind.TRACKER, cluster.settings(settings), waitsFor -> {}));

        fillAndEnlarge("No space left on device", settings);
    }

    private void fillAndEnlarge(String error, String... settings) throws Exception {
        Component console =
                cluster.add(Component.start(Component.Kind.CONSOLE, cluster.settings(settings), waitsFor -> {}));
        ApiClient api = new ApiClient(console.consoleUrl().orElseThrow(), "Accept", "*/*");
        replaySixMegabytes();

        await().untilAsserted(() -> assertThat(doctor(settings)).containsPattern("FAILED +history .*" + error));
        assertThat(new Http(console.httpPort()).status("/health/ready")).isEqualTo(200);
        assertThat(recorded(api)).isLessThan(MESSAGES);

        disk.enlarge();

        await().untilAsserted(() -> assertThat(recorded(api)).isEqualTo(MESSAGES));
        await().untilAsserted(
                        () -> assertThat(doctor(settings)).containsPattern("ok +history +lag of 0 in publications"));
    }

    /** Replays payloads that no database can compress. */
    private void replaySixMegabytes() throws Exception {
        List<String> lines = new ArrayList<>(List.of("time,n,image"));
        byte[] image = new byte[37_500];
        Random random = new Random(1);
        for (int n = 0; n < MESSAGES; n++) {
            random.nextBytes(image);
            lines.add("2024-05-04T10:00:00Z," + n + "," + Base64.getEncoder().encodeToString(image));
        }
        Path mapping = Files.writeString(directory.resolve("mapping.json"), """
                {"entity": "camera", "to": "images", "time": "/time", "time-zone": "UTC",
                 "fields": {"n": "/n", "image": "/image"}}
                """);
        Austin.replay(
                        Files.write(directory.resolve("images.csv"), lines),
                        RowMapping.load(mapping),
                        cluster.kafka,
                        cluster.topics)
                .join();
    }

    private static int recorded(ApiClient api) throws Exception {
        return api.expect(200, "GET", "history/series?entity=camera&field=n&step=3600&to=2024-05-05T00:00:00Z", "")
                .at("/series/0/count")
                .asInt();
    }

    /** Returns the output of {@code doctor}, which finds no edge. */
    private String doctor(String... settings) {
        return CommandResult.of(
                        new String[] {"doctor", "-p", "1"},
                        cluster.settingsByKey(settings).entrySet().stream()
                                .map(setting -> "--set=" + setting)
                                .toArray(String[]::new))
                .out();
    }
}
