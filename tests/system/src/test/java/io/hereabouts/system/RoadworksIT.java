package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.connectors.replay.PaceClock;
import io.hereabouts.connectors.replay.Replay;
import io.hereabouts.connectors.replay.ReplayConfig;
import io.hereabouts.connectors.replay.ReplayProgress;
import io.hereabouts.connectors.replay.ReplayReport;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.connectors.replay.mqtt.MqttPublicationSink;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Retains a feed of roadworks by a publish rule and by replays. Clients then move through the city, and their messages
 * are compared with PostGIS.
 */
class RoadworksIT {

    private static final DateTimeFormatter FORMAT = DateTimeFormatter.ofPattern("dd.MM.yyyy HH:mm");
    private static final ZoneOffset ZONE = ZoneOffset.ofHours(1);

    /** The time in the feed that becomes the present. Some roadworks have ended, and no others end within hours. */
    private static final LocalDateTime PRESENT = LocalDateTime.of(2023, 2, 18, 12, 0);

    private static final int CLIENTS = 12;

    /** The keys of all three mappings, for the first level of the topic names and the geofence. */
    private static final String KEYS = """
            each: /features,
            to: '%s/{item.properties.id}',
            entity: 'roadworks/{item.properties.id}',
            location: {
              lon: "(has(item.geometry.geometries) ? item.geometry.geometries[0] : item.geometry).coordinates[0]",
              lat: "(has(item.geometry.geometries) ? item.geometry.geometries[0] : item.geometry).coordinates[1]"},
            time: item.properties.validity.from, expires: item.properties.validity.to,
            time-format: 'dd.MM.yyyy HH:mm', time-zone: '+01:00',
            fields: {street: item.properties.street},
            geofence: %s
            """;

    /** A feature in the form of Berlin's feed, for its id, beginning, end and position. */
    private static final String FEATURE = """
            {"properties": {"id": "w%d", "street": "High Street", "validity": {"from": "%s", "to": %s}},
             "geometry": {"type": "Point", "coordinates": [%s]}}""";

    @TempDir
    Path directory;

    @Test
    void shouldDeliverToMovingSubscribersTheRoadworksThatPostgisFinds() throws Exception {
        Random random = new Random(7);
        StringJoiner features = new StringJoiner(",", "{\"features\": [", "]}");
        LocalDateTime now = LocalDateTime.now(ZONE);
        for (int i = 0; i < 40; i++) {
            // Every tenth of the roadworks has ended, and as many have no end.
            String end = i % 10 == 1 ? "null" : '"' + FORMAT.format(now.plusDays(i % 10 == 0 ? -1 : i)) + '"';
            features.add(FEATURE.formatted(i, FORMAT.format(now.minusDays(2)), end, position(random, ", ")));
        }
        List<String> sites = Stream.generate(() -> "POINT (" + position(random, " ") + ")")
                .limit(100)
                .toList();

        compareWithPostgis(new ObjectMapper().readTree(features.toString()), sites, 4, 36);
    }

    /** The clients move to the city's traffic detectors. Three of the roadworks have no point. */
    @Test
    void shouldDeliverTheRoadworksOfBerlin() throws Exception {
        compareWithPostgis(feedOfToday(), sites(), 30, 228 - 30 - 3);
    }

    /** Returns a longitude and a latitude in a square of about 3 km. */
    private static String position(Random random, String separator) {
        return (13.4 + 0.045 * random.nextDouble()) + separator + (52.5 + 0.027 * random.nextDouble());
    }

    /**
     * Publishes the feed in three ways, and moves the clients to the sites.
     *
     * @param ended the number of roadworks that have ended
     * @param current the number of the other roadworks that have a point
     */
    private void compareWithPostgis(JsonNode feed, List<String> sites, long ended, long current) throws Exception {
        Map<String, Instant> ends = new HashMap<>();
        feed.get("features").forEach(each -> {
            JsonNode end = each.at("/properties/validity/to");
            ends.put(
                    "roadworks/" + each.at("/properties/id").asText(),
                    end.isNull()
                            ? Instant.MAX
                            : LocalDateTime.parse(end.asText(), FORMAT).toInstant(ZONE));
        });
        Path rules = Files.writeString(
                directory.resolve("rules.yaml"), "{publish: [{topic: feed, " + KEYS.formatted("rule", null) + "}]}");
        try (Cluster cluster = new Cluster(directory)) {
            int port = cluster.startStack(List.of(), "rules.file=" + rules).mqttPort();
            MqttTestClient publisher = cluster.add(MqttTestClient.connected(port, "publisher"));
            publisher
                    .blocking()
                    .publish(MqttPackets.message("feed", AT_LEAST_ONCE, feed.toString())
                            .extend()
                            .retain(true)
                            .build());
            assertThat(cluster.count("hereabouts.edge.devices.skipped")).isZero();
            MqttAddress edge = new MqttAddress("127.0.0.1", port);
            assertThat(List.of(
                            replay(feed, "kafka", KafkaPublicationSink.open(cluster.kafka, cluster.topics)),
                            replay(feed, "mqtt", MqttPublicationSink.open(edge, 100, Duration.ofSeconds(30)))))
                    .allSatisfy(report -> {
                        assertThat(report.warnings()).containsEntry("ended", ended);
                        assertThat(report.acknowledged()).isEqualTo(current);
                    });

            List<MqttTestClient> clients = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                MqttTestClient client = cluster.add(MqttTestClient.connected(port, "car" + i));
                client.subscribe("rule/#", AT_LEAST_ONCE, "geofence", "AROUND (500)");
                client.subscribe("kafka/#", AT_LEAST_ONCE);
                client.subscribe("mqtt/#", AT_LEAST_ONCE);
                clients.add(client);
            }
            Map<Integer, Set<String>> expected = askPostgis(feed, sites);
            assertThat(expected.values().stream().mapToInt(Set::size).sum()).isGreaterThan(100);
            IntStream.range(0, CLIENTS).parallel().forEach(i -> {
                for (int site = i; site < sites.size(); site += CLIENTS) {
                    clients.get(i).publish("hereabouts/location", AT_LEAST_ONCE, sites.get(site));
                }
            });

            for (int i = 0; i < CLIENTS; i++) {
                MqttTestClient client = clients.get(i);
                List<String> due = expected.getOrDefault(i, Set.of()).stream()
                        .flatMap(id -> Stream.of("rule/" + id, "kafka/" + id, "mqtt/" + id))
                        .toList();
                await().atMost(Duration.ofSeconds(30))
                        .untilAsserted(() -> assertThat(topics(client)).containsAll(due));
                // A later message shows that nothing else is on its way.
                client.subscribe("feed", AT_LEAST_ONCE);
                await().atMost(Duration.ofSeconds(30))
                        .until(() -> topics(client).contains("feed"));
                client.received()
                        .removeIf(message -> message.getTopic().toString().equals("feed"));
                assertThat(topics(client)).hasSameElementsAs(due);
                client.received()
                        .forEach(message ->
                                assertRetainedUntil(message, ends.get(MqttPackets.propertyValue(message, "entity"))));
            }
        }
    }

    private static List<String> topics(MqttTestClient client) {
        return client.received().stream()
                .map(each -> each.getTopic().toString())
                .toList();
    }

    private static void assertRetainedUntil(Mqtt5Publish message, Instant end) {
        assertThat(message.isRetain()).isTrue();
        if (end.equals(Instant.MAX)) {
            assertThat(message.getMessageExpiryInterval()).isEmpty();
        } else {
            assertThat(Instant.now()
                            .plusSeconds(message.getMessageExpiryInterval().orElseThrow()))
                    .isBetween(end.minusSeconds(5), end.plusSeconds(300));
        }
    }

    /** Replays the feed with a geofence on each message. The roadworks without a point make its one line a bad line. */
    private ReplayReport replay(JsonNode feed, String topic, PublicationSink sink) throws Exception {
        Path file = Files.writeString(directory.resolve("feed.ndjson"), feed.toString());
        RowMapping mapping = RowMapping.parse("{retain: true, " + KEYS.formatted(topic, "AROUND (500)") + "}");
        try (sink) {
            return Replay.run(ReplayConfig.of(List.of(file), mapping), sink, PaceClock.SYSTEM, ReplayProgress.SILENT);
        }
    }

    private static JsonNode feedOfToday() throws IOException {
        Path file = PublishedData.require("feeds").resolve("feeds/berlin-roadworks-2023-02-06.geojson.gz");
        Duration shift = Duration.between(PRESENT, LocalDateTime.now(ZONE).truncatedTo(ChronoUnit.MINUTES));
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
            JsonNode feed = new ObjectMapper().readTree(in);
            for (JsonNode validity : feed.findValues("validity")) {
                for (String key : List.of("from", "to")) {
                    if (validity.hasNonNull(key)) {
                        LocalDateTime time =
                                LocalDateTime.parse(validity.get(key).asText(), FORMAT);
                        ((ObjectNode) validity).put(key, FORMAT.format(time.plus(shift)));
                    }
                }
            }
            return feed;
        }
    }

    private static List<String> sites() throws IOException {
        String detectors = "sensors/berlin-verkehrsdetektion";
        return Files.readAllLines(PublishedData.require(detectors).resolve(detectors + "/Stammdaten_2022_07_20.csv"))
                .stream()
                .skip(1)
                .map(line -> line.split(";", -1))
                .map(row -> "POINT (" + row[11] + " " + row[12] + ")")
                .distinct()
                .toList();
    }

    /** Returns for each client the ids of the current roadworks within 500 m of one of its sites. */
    private static Map<Integer, Set<String>> askPostgis(JsonNode feed, List<String> sites) throws SQLException {
        String query = """
                WITH roadworks AS MATERIALIZED (
                  SELECT feature #>> '{properties,id}' AS id,
                         ST_GeometryN(ST_GeomFromGeoJSON(feature -> 'geometry'), 1) AS at
                  FROM json_array_elements(?::json -> 'features') AS feature
                  WHERE coalesce(to_timestamp(feature #>> '{properties,validity,to}' || ' +01',
                                              'DD.MM.YYYY HH24:MI TZH') > now(), true))
                SELECT (number - 1) % ?, id
                FROM roadworks JOIN unnest(?) WITH ORDINALITY AS sites (site, number)
                  ON GeometryType(at) = 'POINT' AND ST_DWithin(at::geography, site::geography, 500)
                """;
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        Map<Integer, Set<String>> near = new HashMap<>();
        try (Connection connection = DriverManager.getConnection(database.url(), database.user(), database.password());
                PreparedStatement sql = connection.prepareStatement(query)) {
            sql.setString(1, feed.toString());
            sql.setInt(2, CLIENTS);
            sql.setArray(3, connection.createArrayOf("text", sites.toArray()));
            try (ResultSet found = sql.executeQuery()) {
                while (found.next()) {
                    near.computeIfAbsent(found.getInt(1), client -> new HashSet<>())
                            .add(found.getString(2));
                }
            }
        }
        return near;
    }
}
