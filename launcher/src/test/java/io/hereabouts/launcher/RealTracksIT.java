package io.hereabouts.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.replay.Mapping;
import io.hereabouts.replay.PaceClock;
import io.hereabouts.replay.Replay;
import io.hereabouts.replay.ReplayConfig;
import io.hereabouts.replay.ReplayProgress;
import io.hereabouts.replay.kafka.KafkaPublicationSink;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.ops.Started;
import io.hereabouts.schemas.settings.Settings;
import io.hereabouts.schemas.settings.StackSettings;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.locationtech.jts.geom.util.GeometryFixer;

/** Austin's bus positions, replayed to geofences of its council districts and bus stops, against PostGIS. */
@Tag("real-data")
class RealTracksIT {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int STOPS = 500;
    private static final int METRES = 100;

    @TempDir
    Path directory;

    /** By the name of a geofence, "vehicle timestamp" of each position in it. */
    private final Map<String, List<String>> received = new ConcurrentHashMap<>();

    private final AtomicInteger hits = new AtomicInteger();

    @Test
    void shouldDeliverToEachGeofenceWhatPostgisFindsInIt() throws Exception {
        Optional<Path> data = PublishedData.with("tracks/austin", "bus positions of Austin");
        Assumptions.assumeTrue(data.isPresent());
        Path austin = data.get().resolve("tracks/austin");
        Path positions = austin.resolve("buses-2017-03-21.csv.gz");
        List<PhysicalEntity> districts = districts(austin.resolve("council-districts.geojson.gz"));
        List<String[]> stops = rows(austin.resolve("stops.csv.gz")).subList(0, STOPS);
        Map<String, List<String>> expected = askPostgis(rows(positions), districts, stops);
        int total = expected.values().stream().mapToInt(List::size).sum();
        assertThat(total).isGreaterThan(45_000);

        StackSettings settings = Settings.load(
                Optional.empty(), Map.of("data", directory.toString(), "kafka.port", "0", "mqtt.port", "0"), Map.of());
        MeterRegistry metrics = new SimpleMeterRegistry();
        try (EmbeddedStack stack = EmbeddedStack.launch(settings, metrics, districts);
                Started clients = new Started()) {
            for (PhysicalEntity district : districts) {
                String id = district.id().value();
                clients.add(MqttTestClient.connected(stack.mqttPort(), id, this::record))
                        .subscribe(
                                "buses/#", MqttQos.AT_LEAST_ONCE, "geofence", "ENTITY (" + id + ")", "geofence-id", id);
            }
            MqttTestClient atStops = clients.add(MqttTestClient.connected(stack.mqttPort(), "stops", this::record));
            for (String[] stop : stops) {
                atStops.subscribe(
                        "buses/#",
                        MqttQos.AT_LEAST_ONCE,
                        "geofence",
                        "CIRCLE (" + lon(stop) + " " + lat(stop) + ", " + METRES + ")",
                        "geofence-id",
                        "stop/" + stop[0]);
            }

            try (KafkaPublicationSink sink = KafkaPublicationSink.open(
                    stack.wiring().kafka(), stack.wiring().topics())) {
                Replay.run(
                        ReplayConfig.of(
                                List.of(positions), Mapping.load(Path.of("../docs/examples/austin-buses.json"))),
                        sink,
                        PaceClock.SYSTEM,
                        ReplayProgress.SILENT,
                        metrics);
            }

            await().atMost(Duration.ofMinutes(4)).until(() -> hits.get() >= total);
        }
        received.values().forEach(Collections::sort);
        assertThat(received).isEqualTo(expected);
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
                    "ST_DWithin(ST_Point(" + lon(each) + ", " + lat(each) + ", 4326)::geography, at::geography, "
                            + METRES + ")"));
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

    /** From the end, since a name may have a comma. */
    private static String lon(String[] stop) {
        return stop[stop.length - 1];
    }

    private static String lat(String[] stop) {
        return stop[stop.length - 2];
    }

    private static List<PhysicalEntity> districts(Path file) throws IOException {
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
            return JSON.readTree(in)
                    .path("features")
                    .valueStream()
                    .map(feature -> new PhysicalEntity(
                            EntityId.of("district/"
                                    + feature.at("/properties/council_district").asText()),
                            GeometryFixer.fix(GeometryCodec.readGeoJson(feature.path("geometry"))),
                            new TreeSet<>(Set.of(Category.of("district")))))
                    .toList();
        }
    }

    private static List<String[]> rows(Path file) throws IOException {
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .skip(1)
                    .map(line -> line.split(",", -1))
                    .toList();
        }
    }
}
