package io.hereabouts.system;

import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that edges see the entities that a user writes with SQL, without an import. */
class SqlWritesIT {

    private static final String INSERT = "INSERT INTO hereabouts.entity (id, geom, categories)"
            + " VALUES ('site/15', 'SRID=4326;POINT (13.418 52.499)', '{site}')";

    @Test
    void shouldShowEdgesAnEntityFromItsInsertUntilItsDelete(@TempDir Path directory) throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (Cluster cluster = new Cluster(directory, 1);
                Connection connection =
                        DriverManager.getConnection(database.url(), database.user(), database.password());
                Statement sql = connection.createStatement()) {
            EmbeddedStack stack = cluster.startStack(
                    List.of(),
                    "edge.strict-entities=true",
                    "world.kind=postgis",
                    "world.postgis.url=" + database.url(),
                    "world.postgis.user=" + database.user(),
                    "world.postgis.password=" + database.password());
            MqttTestClient client = cluster.add(MqttTestClient.connected(stack.mqttPort(), "client"));

            sql.execute(INSERT);
            await().until(() -> !isRefused(client));

            sql.execute("DELETE FROM hereabouts.entity");
            await().until(() -> isRefused(client));

            // Only the first change is found by comparing all entities.
            sql.execute(INSERT);
            await().until(() -> !isRefused(client));
        }
    }

    private static boolean isRefused(MqttTestClient client) {
        return client.publishAsync("t", 1, "x", "site/15").join().refused();
    }
}
