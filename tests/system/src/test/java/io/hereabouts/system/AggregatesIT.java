package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.testkit.city.RealCity;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.world.ChangeSet;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the results of aggregates with those of PostGIS, through a kill, an expansion and changes of the world. */
class AggregatesIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final ObjectMapper JSON = new ObjectMapper();

    private static final String TRAFFIC = """
            aggregates:
              traffic:
                for: {stages: [{categories: [district]}]}
                members: {stages: [{references: ['{id}'], categories: [detector]}]}
                filter: payload.speed >= 0
                every: 1
                fields:
                  vehicles: {sum: payload.vehicles}
                  speed: {mean: payload.speed, weight: payload.vehicles}
            """;

    private static final String EXPECTED_TRAFFIC = """
            SELECT d.id, concat_ws(' ', count(s.id), count(r.id), sum(vehicles),
                round(sum(speed * vehicles)::numeric / nullif(sum(vehicles), 0), 4))
            FROM site d LEFT JOIN site s ON s.id LIKE 'detector/%%' AND ST_Intersects(d.shape, s.shape)
            LEFT JOIN (SELECT DISTINCT ON (id) * FROM reading WHERE hour <= %d ORDER BY id, hour DESC) r
                ON r.id = s.id AND speed >= 0
            WHERE d.id LIKE 'district/%%' GROUP BY d.id
            """;

    private record Reading(String detector, int hour, int vehicles, int speed) {}

    @TempDir
    Path directory;

    private final Map<String, String> results = new ConcurrentHashMap<>();
    private Cluster cluster;
    private TestPostgis.Database database;
    private EmbeddedStack stack;
    private MqttTestClient gateway;
    private ChildProcess victim;

    @BeforeEach
    void createTopics() throws Exception {
        cluster = new Cluster(directory, 2);
        database = TestPostgis.shared().newDatabase();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private void start(String rules, List<PhysicalEntity> world) throws Exception {
        database.sql("CREATE EXTENSION IF NOT EXISTS postgis; CREATE TABLE site (id text, shape geometry)");
        database.sql(world.stream()
                .map(site -> "('%s', '%s')".formatted(site.id(), site.geometry()))
                .collect(Collectors.joining(",", "INSERT INTO site VALUES ", "")));
        cluster.applyRules(rules);
        stack = cluster.startStack(world);
        subscribe("office", results);
        gateway = cluster.add(MqttTestClient.connected(stack.mqttPort(), "gateway"));
        victim = cluster.startTrackerToKill();
        victim.awaitReady();
        stack.startTracker(cluster.meters);
    }

    private void subscribe(String client, Map<String, String> latest) {
        cluster.add(MqttTestClient.connected(stack.mqttPort(), client, result -> record(result, latest)))
                .subscribe("$hereabouts/aggregates/#", AT_LEAST_ONCE);
    }

    private static void record(Mqtt5Publish result, Map<String, String> latest) {
        try {
            JsonNode json = JSON.readTree(result.getPayloadAsBytes());
            String text = Stream.of("members", "reporting", "vehicles")
                            .filter(json::has)
                            .map(field -> json.get(field).asText())
                            .collect(Collectors.joining(" "))
                    + (json.has("speed")
                            ? String.format(
                                    Locale.ROOT, " %.4f", json.get("speed").asDouble())
                            : "");
            latest.compute(propertyValues(result, "entity").get(0), (place, old) -> text.isEmpty() ? null : text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void awaitResults(String sql) {
        Map<String, String> expected = database.sql(sql)
                .lines()
                .map(line -> line.split("\\|", -1))
                .collect(Collectors.toMap(row -> row[0], row -> row[1]));
        assertThat(expected).isNotEmpty();
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(results).isEqualTo(expected));
    }

    private void expand() throws Exception {
        try (var expansion = stack.wiring().expansion(Set.of(), TIMEOUT, line -> {})) {
            expansion.to(3);
        }
    }

    private void change(ChangeSet changes, String sql) throws Exception {
        try (var target = stack.wiring().worldTarget()) {
            target.apply(changes);
        }
        database.sql(sql);
    }

    private static PhysicalEntity site(String id, String wkt) {
        return new PhysicalEntity(
                EntityId.of(id),
                GeometryCodec.readWkt(wkt),
                new TreeSet<>(Set.of(Category.of(id.substring(0, id.indexOf('/'))))));
    }

    /** Publishes hour by hour. A tracker is killed, partitions are added, and detectors move and vanish on the way. */
    private void compareTraffic(List<PhysicalEntity> world, List<Reading> readings, int hours) throws Exception {
        start(TRAFFIC, world);
        database.sql(readings.stream()
                .map(each -> "('%s', %d, %d, %d)".formatted(each.detector, each.hour, each.vehicles, each.speed))
                .collect(Collectors.joining(",", "CREATE TABLE reading (id, hour, vehicles, speed) AS VALUES ", "")));
        String moved = readings.get(0).detector;
        String deleted = readings.getLast().detector;
        for (int hour = 0; hour < hours; hour++) {
            int now = hour;
            readings.stream()
                    .filter(each -> each.hour == now)
                    .map(each -> gateway.publishAsync(
                            "traffic/hourly",
                            1,
                            "{\"vehicles\":" + each.vehicles + ",\"speed\":" + each.speed + "}",
                            each.detector))
                    .toList()
                    .forEach(CompletableFuture::join);
            switch (hour) {
                case 1 -> victim.kill();
                case 2 -> expand();
                case 3 -> {
                    String point = world.get(1).geometry().getInteriorPoint().toText();
                    change(
                            ChangeSet.upsert(List.of(site(moved, point))),
                            "UPDATE site SET shape = '%s' WHERE id = '%s'".formatted(point, moved));
                    change(
                            ChangeSet.delete(List.of(EntityId.of(deleted))),
                            "DELETE FROM site WHERE id = '%s'".formatted(deleted));
                }
                default -> {}
            }
            awaitResults(EXPECTED_TRAFFIC.formatted(hour));
        }
    }

    @Test
    void shouldAgreeWithPostgisAndRetainTheResultsUntilTheirRuleIsRemoved() throws Exception {
        Random random = new Random(88);
        List<PhysicalEntity> world = new ArrayList<>();
        List<Reading> readings = new ArrayList<>();
        for (int x = 1; x <= 6; x++) {
            world.add(site("district/" + x, "POLYGON ((%1$d 1, %2$d 1, %2$d 2, %1$d 2, %1$d 1))".formatted(x, x + 1)));
        }
        for (int number = 0; number < 100; number++) {
            String id = "detector/" + number;
            world.add(site(id, "POINT (" + (1 + 5 * random.nextDouble()) + " 1.5)"));
            IntStream.range(0, 5)
                    .forEach(hour -> readings.add(new Reading(id, hour, random.nextInt(900), random.nextInt(30) - 1)));
        }

        compareTraffic(world, readings, 5);

        Map<String, String> retained = new ConcurrentHashMap<>();
        subscribe("late", retained);
        await().untilAsserted(() -> assertThat(retained).isEqualTo(results));
        cluster.applyRules("silence: {}");
        await().atMost(TIMEOUT).until(results::isEmpty);
        MqttTestClient later = cluster.add(MqttTestClient.connected(stack.mqttPort(), "later"));
        later.subscribe("$hereabouts/aggregates/#", AT_LEAST_ONCE);
        later.subscribe("marker", AT_LEAST_ONCE);
        later.publish("marker", AT_LEAST_ONCE, "end");
        FieldStack.awaitPayloads(later, "end");
    }

    @Test
    @Tag("real-data")
    void shouldAgreeWithPostgisOnADayInBerlin() throws Exception {
        Path data = PublishedData.require("sensors");
        Map<String, PhysicalEntity> world = new LinkedHashMap<>();
        try (InputStream in =
                new GZIPInputStream(Files.newInputStream(data.resolve("world/berlin-lor-districts.geojson.gz")))) {
            for (JsonNode feature : JSON.readTree(in).path("features")) {
                String id = "district/" + feature.at("/properties/id").asText();
                world.put(
                        id,
                        site(
                                id,
                                GeometryCodec.readGeoJson(feature.path("geometry"))
                                        .toText()));
            }
        }
        Path masterData = data.resolve("sensors/berlin-verkehrsdetektion/Stammdaten_2022_07_20.csv");
        Files.readAllLines(masterData, UTF_8).stream()
                .skip(1)
                .map(line -> line.split(";", -1))
                .forEach(row -> world.putIfAbsent(
                        "detector/" + row[0], site("detector/" + row[0], "POINT (" + row[11] + " " + row[12] + ")")));
        List<Reading> readings = Austin.rows(data.resolve(RealCity.READINGS)).stream()
                .map(line -> line[0].split(";", -1))
                .filter(row -> row[1].equals("01.03.2024"))
                .map(row -> new Reading(
                        "detector/" + row[0],
                        Integer.parseInt(row[2]),
                        Integer.parseInt(row[4]),
                        Integer.parseInt(row[5])))
                .toList();

        compareTraffic(List.copyOf(world.values()), readings, 24);
    }

    @Test
    @Tag("real-data")
    void shouldAgreeWithPostgisOnTheBusesInEachDistrictOfAustin() throws Exception {
        Path austin = PublishedData.require("tracks/austin").resolve("tracks/austin");
        start("""
                collections: {districts: {geofences: {stages: [{categories: [district]}]}, hysteresis: 0, max-speed: off}}
                aggregates: {buses: {collection: districts, every: 1}}
                """, Austin.districts(austin.resolve("council-districts.geojson.gz")));
        database.sql("CREATE TABLE bus (id text PRIMARY KEY, at geometry)");
        Map<String, List<String[]>> byHour = Austin.day(austin).stream()
                .collect(
                        Collectors.groupingBy(row -> row[1].substring(0, 13), LinkedHashMap::new, Collectors.toList()));
        int hour = 0;
        for (List<String[]> fixes : byHour.values()) {
            Map<String, String> last = new LinkedHashMap<>();
            List<CompletableFuture<?>> acknowledgements = new ArrayList<>();
            for (String[] fix : fixes) {
                String point = "POINT (" + fix[6] + " " + fix[5] + ")";
                last.put(fix[0], "('%s', '%s')".formatted(fix[0], point));
                acknowledgements.add(gateway.publishAsync(MqttPackets.message(
                        "buses", AT_LEAST_ONCE, "{}", "entity", "bus/" + fix[0], "location", point)));
            }
            acknowledgements.forEach(CompletableFuture::join);
            database.sql("INSERT INTO bus VALUES " + String.join(",", last.values())
                    + " ON CONFLICT (id) DO UPDATE SET at = excluded.at");
            if (++hour == 3) {
                victim.kill();
            } else if (hour == 6) {
                expand();
            }
            awaitResults("SELECT site.id, count(bus.id) || ' ' || count(bus.id) FROM site"
                    + " LEFT JOIN bus ON ST_Covers(shape, at) GROUP BY site.id");
        }
    }
}
