package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt3.Mqtt3AsyncClient;
import com.hivemq.client.mqtt.mqtt3.Mqtt3Client;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Publishes the messages of Helsinki's buses and trams unchanged over MQTT 3.1.1, and compares the deliveries to
 * geofences with PostGIS.
 */
@Tag("real-data")
class RealDevicesIT {

    private static final String POLYGON = "POLYGON ((24.7 60.15, 25.1 60.18, 24.95 60.2, 24.9 60.3, 24.7 60.15))";
    private static final String PAYLOAD = "\"payload\":";

    @Test
    void shouldDeliverToEachGeofenceWhatPostgisFindsInIt(@TempDir Path directory) throws Exception {
        Path data = PublishedData.require("tracks/helsinki");
        List<String> lines;
        try (InputStream in =
                new GZIPInputStream(Files.newInputStream(data.resolve("tracks/helsinki/hfp-2018-10-09.ndjson.gz")))) {
            lines = new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList();
        }
        assertThat(lines).hasSize(4_279);
        try (Cluster cluster = new Cluster(directory)) {
            EmbeddedStack stack = cluster.startStack(List.of(), "rules.file=../../docs/examples/devices.yaml");
            MqttTestClient subscriber = cluster.add(MqttTestClient.connected(stack.mqttPort(), "subscriber"));
            subscriber.subscribe("/hfp/#", MqttQos.AT_LEAST_ONCE, "geofence", POLYGON, "geofence-id", "polygon");
            subscriber.subscribe(
                    "/hfp/#", MqttQos.AT_LEAST_ONCE, "geofence", "CIRCLE (24.94 60.17, 2000)", "geofence-id", "circle");
            // This plain subscription receives all messages, and so shows when the last one has arrived.
            subscriber.subscribe("/hfp/#", MqttQos.AT_LEAST_ONCE);

            publish(stack.mqttPort(), lines);

            await().atMost(Duration.ofMinutes(2))
                    .until(() -> subscriber.received().size() == lines.size());
            assertThat(received(subscriber, "polygon"))
                    .hasSizeGreaterThan(300)
                    .isEqualTo(askPostgis(lines, "ST_Covers(ST_GeomFromText('" + POLYGON + "', 4326), at)"));
            assertThat(received(subscriber, "circle"))
                    .hasSizeGreaterThan(300)
                    .isEqualTo(askPostgis(
                            lines, "ST_DWithin(ST_Point(24.94, 60.17, 4326)::geography, at::geography, 2000)"));
            assertThat(cluster.count("hereabouts.edge.devices.missing", "value", "location"))
                    .isEqualTo(56);
        }
    }

    private static void publish(int port, List<String> lines) throws IOException {
        ObjectMapper json = new ObjectMapper();
        Mqtt3AsyncClient feed = Mqtt3Client.builder().serverPort(port).buildAsync();
        feed.connect().join();
        List<CompletableFuture<?>> acknowledged = new ArrayList<>();
        for (String line : lines) {
            String payload = line.substring(line.indexOf(PAYLOAD) + PAYLOAD.length(), line.length() - 1);
            acknowledged.add(feed.publishWith()
                    .topic(json.readTree(line).path("topic").asText())
                    .qos(MqttQos.AT_LEAST_ONCE)
                    .payload(payload.getBytes(StandardCharsets.UTF_8))
                    .send());
        }
        acknowledged.forEach(CompletableFuture::join);
        feed.disconnect().join();
    }

    /**
     * Returns the messages for this geofence, sorted, each as a line with entity, event time, topic name and payload.
     */
    private static List<String> received(MqttTestClient subscriber, String geofence) {
        return subscriber.received().stream()
                .filter(each -> MqttPackets.propertyValues(each, "geofence-id").contains(geofence))
                .map(each -> String.join(
                        " ",
                        MqttPackets.propertyValue(each, "entity"),
                        MqttPackets.propertyValue(each, "event-time"),
                        each.getTopic().toString(),
                        MqttPackets.payload(each)))
                .sorted()
                .toList();
    }

    private static List<String> askPostgis(List<String> lines, String condition) throws SQLException {
        String query = """
                SELECT format('vehicle/%s/%s %s %s %s', split_part(topic, '/', 7), split_part(topic, '/', 8),
                              payload #>> '{VP,tst}', topic, payload)
                FROM json_to_recordset(?::json) AS message (topic text, payload json),
                     ST_Point((payload #>> '{VP,long}')::float8, (payload #>> '{VP,lat}')::float8, 4326) AS at
                WHERE
                """;
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        List<String> inside = new ArrayList<>();
        try (Connection connection = DriverManager.getConnection(database.url(), database.user(), database.password());
                PreparedStatement sql = connection.prepareStatement(query + condition)) {
            sql.setString(1, "[" + String.join(",", lines) + "]");
            try (ResultSet found = sql.executeQuery()) {
                while (found.next()) {
                    inside.add(found.getString(1));
                }
            }
        }
        return inside.stream().sorted().toList();
    }
}
