package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.world.ChangeSet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replays Austin's bus positions to geofences of its council districts and bus stops, and compares the results with
 * PostGIS.
 */
@Tag("real-data")
class RealTracksIT {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int STOPS = 200;
    private static final int METRES = 100;

    @TempDir
    Path directory;

    /**
     * The positions received for each geofence, as "vehicle timestamp". In the test of events, the events of each bus.
     */
    private final Map<String, List<String>> received = new ConcurrentHashMap<>();

    private final AtomicInteger hits = new AtomicInteger();

    @Test
    void shouldDeliverToEachGeofenceWhatPostgisFindsInIt() throws Exception {
        Path data = PublishedData.require("tracks/austin");
        Path austin = data.resolve("tracks/austin");
        List<String[]> positions = Austin.positions(austin);
        List<PhysicalEntity> districts = Austin.districts(austin.resolve("council-districts.geojson.gz"));
        List<String[]> stops = Austin.rows(austin.resolve("stops.csv.gz")).subList(0, STOPS);
        Map<String, List<String>> expected = askPostgis(positions, districts, stops);
        int total = expected.values().stream().mapToInt(List::size).sum();
        assertThat(total).isGreaterThan(positions.size() * 9 / 10);

        try (Cluster cluster = new Cluster(directory)) {
            EmbeddedStack stack = cluster.startStack(districts);
            for (PhysicalEntity district : districts) {
                String id = district.id().value();
                cluster.add(MqttTestClient.connected(stack.mqttPort(), id, this::record))
                        .subscribe(
                                "buses/#", MqttQos.AT_LEAST_ONCE, "geofence", "ENTITY (" + id + ")", "geofence-id", id);
            }
            MqttTestClient atStops = cluster.add(MqttTestClient.connected(stack.mqttPort(), "stops", this::record));
            for (String[] stop : stops) {
                atStops.subscribe(
                        "buses/#",
                        MqttQos.AT_LEAST_ONCE,
                        "geofence",
                        "CIRCLE (" + Austin.lon(stop) + " " + Austin.lat(stop) + ", " + METRES + ")",
                        "geofence-id",
                        "stop/" + stop[0]);
            }

            Austin.replay(positions, 1, cluster.kafka, cluster.topics, directory)
                    .join();
            await().atMost(Duration.ofMinutes(4)).until(() -> hits.get() >= total);
        }
        received.values().forEach(Collections::sort);
        assertThat(received).isEqualTo(expected);
    }

    @Test
    void shouldDetectTheEventsThatPostgisFindsThroughAKillAndTwoMoves() throws Exception {
        Path data = PublishedData.require("tracks/austin");
        Path austin = data.resolve("tracks/austin");
        List<PhysicalEntity> districts = Austin.districts(austin.resolve("council-districts.geojson.gz"));
        List<String[]> positions = Austin.positions(austin);
        Map<String, List<String>> expected = eventsByPostgis(
                // The replay gets the positions at 0,0 too. They must cause no events.
                positions.stream()
                        .filter(row -> Double.parseDouble(row[5]) != 0)
                        .toList(),
                districts);
        int total = expected.values().stream().mapToInt(List::size).sum();
        assertThat(total).isGreaterThan(positions.size() / 10);

        try (TwoEdges edges = new TwoEdges(directory)) {
            edges.world.apply(ChangeSet.upsert(districts));
            ChildProcess victim = edges.startEdgeProcess("victim");
            edges.proxy.redirect(victim.port("mqtt"), false);
            MqttTestClient office = edges.add(MqttTestClient.builder(edges.proxy.port(), "office")
                            .listener(this::recordEvents)
                            .reconnecting()
                            .build())
                    .startSession(3_600);
            for (PhysicalEntity district : districts) {
                String id = district.id().value();
                office.subscribe(
                        "buses/#",
                        MqttQos.EXACTLY_ONCE,
                        "geofence",
                        "ENTITY (" + id + ")",
                        "geofence-id",
                        id,
                        "detect",
                        "enter,exit",
                        "hysteresis",
                        "0");
            }
            int half = positions.size() / 2;
            CompletableFuture<Void> first = replayAtQos2(positions.subList(0, half), edges);
            awaitHits(total / 4);
            victim.kill();
            first.join();
            edges.proxy.redirect(edges.east.port(), false);
            CompletableFuture<Void> second = replayAtQos2(positions.subList(half, positions.size()), edges);
            awaitHits(3 * total / 4);
            edges.proxy.redirect(edges.west.port(), true);
            second.join();
            awaitHits(total);
        }

        assertThat(received).isEqualTo(expected);
    }

    private void awaitHits(int count) {
        await().pollInterval(Duration.ofMillis(5))
                .atMost(Duration.ofMinutes(2))
                .until(hits::get, found -> found >= count);
    }

    private CompletableFuture<Void> replayAtQos2(List<String[]> rows, TwoEdges edges) throws Exception {
        return Austin.replay(rows, 2, edges.kafka, edges.topics, directory);
    }

    private void recordEvents(Mqtt5Publish publish) {
        long time =
                Instant.parse(MqttPackets.propertyValue(publish, "event-time")).getEpochSecond();
        for (String event : MqttPackets.propertyValues(publish, "detect")) {
            received.computeIfAbsent(MqttPackets.propertyValue(publish, "entity"), absent -> new ArrayList<>())
                    .add(time + " " + event);
            hits.incrementAndGet();
        }
    }

    /** Returns the events that PostGIS computes for each bus, in order, as "time event district". */
    private static Map<String, List<String>> eventsByPostgis(List<String[]> positions, List<PhysicalEntity> districts)
            throws SQLException {
        String query = """
                WITH fix (bus, time, lon, lat) AS (VALUES %s), district (id, area) AS (VALUES %s),
                tested AS MATERIALIZED (
                    SELECT id, f.* FROM district, LATERAL (
                        SELECT bus, time, ST_Covers(area, ST_Point(lon, lat)) AS inside FROM fix OFFSET 0) f)
                SELECT bus, concat_ws(' ', extract(epoch FROM time)::bigint,
                                      CASE WHEN inside THEN 'enter' ELSE 'exit' END, id)
                FROM (SELECT *, lag(inside, 1, false) OVER (PARTITION BY bus, id ORDER BY time) AS was FROM tested) t
                WHERE inside <> was ORDER BY time, inside
                """.formatted(
                positions.stream()
                        .map(row -> "('bus/%s', '%s'::timestamptz, %s, %s)".formatted(row[0], row[1], row[6], row[5]))
                        .collect(Collectors.joining(",")),
                districts.stream()
                        .map(each ->
                                "('%s', '%s'::geometry)".formatted(each.id(), GeometryCodec.writeWkt(each.geometry())))
                        .collect(Collectors.joining(",")));
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        Map<String, List<String>> events = new HashMap<>();
        try (Connection connection = DriverManager.getConnection(database.url(), database.user(), database.password());
                Statement sql = connection.createStatement();
                ResultSet found = sql.executeQuery(query)) {
            while (found.next()) {
                events.computeIfAbsent(found.getString(1), absent -> new ArrayList<>())
                        .add(found.getString(2));
            }
        }
        return events;
    }

    private void record(Mqtt5Publish publish) {
        try {
            JsonNode row = JSON.readTree(publish.getPayloadAsBytes());
            for (String name : MqttPackets.propertyValues(publish, "geofence-id")) {
                received.computeIfAbsent(name, absent -> new ArrayList<>())
                        .add(row.path("vehicle_id").asText() + " "
                                + row.path("timestamp").asText());
                hits.incrementAndGet();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Map<String, List<String>> askPostgis(
            List<String[]> positions, List<PhysicalEntity> districts, List<String[]> stops) throws SQLException {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        Map<String, List<String>> inside = new HashMap<>();
        try (Connection connection = DriverManager.getConnection(database.url(), database.user(), database.password());
                Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE fix AS SELECT name, ST_Point(lon, lat, 4326) AS at FROM (VALUES "
                    + positions.stream()
                            .map(row ->
                                    "('" + row[0] + " " + row[1] + "', " + row[6] + "::float8, " + row[5] + "::float8)")
                            .collect(Collectors.joining(","))
                    + ") AS v (name, lon, lat); CREATE INDEX ON fix USING gist ((at::geography)); ANALYZE fix");
            Map<String, String> conditions = new HashMap<>();
            districts.forEach(each -> conditions.put(
                    each.id().value(),
                    "ST_Covers(ST_GeomFromText('" + GeometryCodec.writeWkt(each.geometry()) + "', 4326), at)"));
            stops.forEach(each -> conditions.put(
                    "stop/" + each[0],
                    "ST_DWithin(ST_Point(" + Austin.lon(each) + ", " + Austin.lat(each)
                            + ", 4326)::geography, at::geography, " + METRES + ")"));
            for (Map.Entry<String, String> fence : conditions.entrySet()) {
                try (ResultSet found = sql.executeQuery("SELECT name FROM fix WHERE " + fence.getValue())) {
                    while (found.next()) {
                        inside.computeIfAbsent(fence.getKey(), absent -> new ArrayList<>())
                                .add(found.getString(1));
                    }
                }
            }
        }
        inside.values().forEach(Collections::sort);
        return inside;
    }
}
