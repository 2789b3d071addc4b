package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.Component;
import io.hereabouts.runtime.settings.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrivateDataIT {
    @Test
    void shouldRestrictExistingDirectoriesButNotTheirParent(@TempDir Path directory) throws Exception {
        Path data = directory.resolve("data");
        for (String name : List.of("", "tracker", "history", "field")) {
            Files.setPosixFilePermissions(
                    Files.createDirectories(data.resolve(name)), PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        try (Cluster cluster = new Cluster(directory, 1)) {
            cluster.add(Component.start(Component.Kind.TRACKER, cluster.settings(), waitsFor -> {}));
            cluster.add(Component.start(Component.Kind.CONSOLE, cluster.settings(), waitsFor -> {}));
            Map<String, String> field = Map.of(
                    "data",
                    data.toString(),
                    "edge.mode",
                    "field",
                    "field.uplink",
                    "mqtt://127.0.0.1:1",
                    "mqtt.port",
                    "0",
                    "http.port",
                    "0");
            cluster.add(Component.start(
                    Component.Kind.EDGE, Settings.load(Optional.empty(), field, Map.of()), waitsFor -> {}));
            await().until(() -> Files.exists(data.resolve("history/history.db-wal")));

            try (Stream<Path> content = Files.list(data)) {
                assertThat(content)
                        .allSatisfy(path -> assertThat(permissions(path)).endsWith("------"));
            }
            assertThat(permissions(data.resolve("history/history.db"))).isEqualTo("rw-------");
            assertThat(permissions(data)).isEqualTo("rwxr-xr-x");
        }
    }

    private static String permissions(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }
}
