package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.cli.expansion.PartitionExpansion;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests tracker processes on a world model in PostGIS through kills, outages and a partition expansion. */
@Tag("chaos")
class TrackerFailoverIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final String AUSTIN =
            """
            collections:
              districts: {geofences: {stages: [{categories: [district]}]}, hysteresis: 0}
              stops: {geofences: {stages: [{categories: [stop]}]}, distance: 50, hysteresis: 0}
            """;

    /**
     * The SQL that computes the expected events. An enter is a fix inside a geofence whose predecessor was outside, and
     * an exit is the reverse.
     */
    private static final String EXPECTED_EVENTS =
            """
            WITH inside AS MATERIALIZED (
                SELECT bus, n, id FROM fix JOIN site ON id LIKE 'district/%' AND ST_Covers(shape, at)
                UNION ALL
                SELECT bus, n, id FROM (SELECT * FROM site WHERE id LIKE 'stop/%' OFFSET 0) stop
                JOIN fix ON ST_DWithin(shape::geography, at::geography, 50)),
            shifted AS (SELECT bus, n + 1 AS n, id FROM inside),
            event AS (
                SELECT *, 'enter' AS word FROM (TABLE inside EXCEPT TABLE shifted) entering
                UNION ALL SELECT *, 'exit' FROM (TABLE shifted EXCEPT TABLE inside) leaving)
            SELECT bus, concat_ws(' ', extract(epoch FROM time)::bigint, word, id) FROM event JOIN fix USING (bus, n)
            ORDER BY n, word DESC, id COLLATE "C"
            """;

    private final Started started = new Started();
    private final TrackerEvents events = new TrackerEvents();
    private final TestPostgis.Database database = TestPostgis.shared().newDatabase();
    private final Map<String, String> settings = new HashMap<>();

    @TempDir
    Path directory;

    @AfterEach
    void stop() {
        started.close();
    }

    /** Starts everything but a tracker, and subscribes to all events. */
    private EmbeddedStack startStack(String trackerFile, List<PhysicalEntity> world) throws Exception {
        settings.putAll(Map.of(
                "data",
                directory.resolve("stack").toString(),
                "kafka.port",
                "0",
                "mqtt.port",
                "0",
                "console.port",
                "0",
                "topics.partitions",
                "4",
                "world.kind",
                "postgis",
                "world.postgis.url",
                database.url(),
                "world.postgis.user",
                database.user(),
                "world.postgis.password",
                database.password(),
                "tracker.file",
                Files.writeString(directory.resolve("tracker.yaml"), trackerFile)
                        .toString()));
        EmbeddedStack stack = started.add(EmbeddedStack.launch(
                Settings.load(Optional.empty(), settings, Map.of()), new SimpleMeterRegistry(), world));
        settings.put("kafka.bootstrap-servers", stack.kafkaServers());
        started.add(MqttTestClient.connected(stack.mqttPort(), "office", events))
                .subscribe("$hereabouts/events/#", AT_LEAST_ONCE);
        return stack;
    }

    private ChildProcess start(String component, String name) throws InterruptedException {
        settings.put("data", directory.resolve(name).toString());
        return started.add(ComponentMain.start(component, settings)).awaitReady();
    }

    private static double trackedEntities(ChildProcess tracker) throws Exception {
        return new Http(tracker.port("http")).metrics().getOrDefault("hereabouts_tracker_entities", 0.0);
    }

    @Test
    @Tag("real-data")
    void shouldAgreeWithPostgisOnAustinsBusesThroughAKillAndAnExpansion() throws Exception {
        Path data = PublishedData.require("tracks/austin");
        Path austin = data.resolve("tracks/austin");
        List<PhysicalEntity> sites = new ArrayList<>(Austin.districts(austin.resolve("council-districts.geojson.gz")));
        for (String[] stop : Austin.rows(austin.resolve("stops.csv.gz"))) {
            sites.add(new PhysicalEntity(
                    EntityId.of("stop/" + stop[0]),
                    GeometryCodec.readWkt("POINT (" + Austin.lon(stop) + " " + Austin.lat(stop) + ")"),
                    new TreeSet<>(Set.of(Category.of("stop")))));
        }
        List<String[]> positions = Austin.rows(austin.resolve("buses-2017-03-21.csv.gz")).stream()
                .sorted(Comparator.comparing(row -> row[1]))
                .toList();
        loadIntoPostgis(sites, positions);
        Map<String, List<String>> expected = rows(EXPECTED_EVENTS).stream()
                .collect(Collectors.groupingBy(row -> row[0], Collectors.mapping(row -> row[1], Collectors.toList())));
        int total = expected.values().stream().mapToInt(List::size).sum();
        assertThat(total).isGreaterThan(40_000);

        EmbeddedStack stack = startStack(AUSTIN, sites);
        ApiClient api =
                new ApiClient(stack.startConsole(new SimpleMeterRegistry()).url(), "Accept", "*/*");
        ChildProcess victim = start("tracker", "victim");
        ChildProcess survivor = start("tracker", "survivor");
        int tenth = positions.size() / 10;
        replay(stack, positions.subList(0, tenth)).join();
        await().atMost(TIMEOUT).until(() -> trackedEntities(victim) > 0 && trackedEntities(survivor) > 0);

        int beforeKill = events.size();
        CompletableFuture<Void> second = replay(stack, positions.subList(tenth, 5 * tenth));
        events.awaitAtLeast(beforeKill + total / 10);
        victim.kill();
        second.join();
        // The killed tracker's partitions still have a backlog when the expansion begins.
        CompletableFuture<Void> third = replay(stack, positions.subList(5 * tenth, 7 * tenth));
        try (var expansion = new PartitionExpansion(stack.wiring(), Set.of(), TIMEOUT, line -> {})) {
            expansion.to(7);
        }
        third.join();
        replay(stack, positions.subList(7 * tenth, positions.size())).join();
        events.awaitAtLeast(total);

        await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> assertStateAgreesWithPostgis(api));
        assertThat(events.byEntity(event -> String.join(
                        " ",
                        String.valueOf(
                                Instant.parse(event.path("time").asText()).getEpochSecond()),
                        event.path("event").asText(),
                        event.path("geofence").asText())))
                .isEqualTo(expected);
    }

    private CompletableFuture<Void> replay(EmbeddedStack stack, List<String[]> rows) throws Exception {
        return Austin.replay(rows, 0, stack.wiring().kafka(), stack.wiring().topics(), directory);
    }

    /** Creates the tables {@code site}, {@code fix} without the positions at 0,0, and {@code last_fix}. */
    private void loadIntoPostgis(List<PhysicalEntity> sites, List<String[]> positions) {
        String siteRows = sites.stream()
                .map(site -> "('%s', 'SRID=4326;%s'::geometry)"
                        .formatted(site.id(), GeometryCodec.writeWkt(site.geometry())))
                .collect(Collectors.joining(","));
        String fixRows = IntStream.range(0, positions.size())
                .mapToObj(line -> {
                    String[] row = positions.get(line);
                    return "(%d, 'bus/%s', '%s'::timestamptz, %s, %s)".formatted(line, row[0], row[1], row[6], row[5]);
                })
                .collect(Collectors.joining(","));
        database.sql(
                """
                CREATE TABLE site (id, shape) AS VALUES %s;
                CREATE TABLE fix AS
                SELECT bus, row_number() OVER (PARTITION BY bus ORDER BY line) AS n, time, ST_Point(lon, lat, 4326) AS at
                FROM (VALUES %s) AS v (line, bus, time, lon, lat) WHERE lat <> 0;
                CREATE INDEX ON fix USING gist ((at::geography));
                CREATE TABLE last_fix AS SELECT DISTINCT ON (bus) bus, at FROM fix ORDER BY bus, n DESC;
                ANALYZE
                """
                        .formatted(siteRows, fixRows));
    }

    private List<String[]> rows(String query) {
        return database.sql(query).lines().map(line -> line.split("\\|", -1)).toList();
    }

    private void assertStateAgreesWithPostgis(ApiClient api) throws Exception {
        String center = "ST_Point(-97.7431, 30.2672, 4326)::geography";
        Map<String, String> conditions = new HashMap<>(
                Map.of("CIRCLE (-97.7431 30.2672, 3000)", "ST_DWithin(at::geography, " + center + ", 3000)"));
        for (int district = 1; district <= 10; district++) {
            conditions.put(
                    "ENTITY (district/" + district + ")",
                    "ST_Covers((SELECT shape FROM site WHERE id = 'district/" + district + "'), at)");
        }
        for (Map.Entry<String, String> geofence : conditions.entrySet()) {
            assertThat(features(api, "within=" + URLEncoder.encode(geofence.getKey(), UTF_8)))
                    .extracting(feature -> feature.path("id").asText())
                    .containsExactlyInAnyOrderElementsOf(
                            database.sql("SELECT bus FROM last_fix WHERE " + geofence.getValue())
                                    .lines()
                                    .toList());
        }
        List<String[]> nearest = rows("SELECT bus, ST_Distance(at::geography, " + center
                + ") AS metres FROM last_fix ORDER BY metres, bus COLLATE \"C\"");
        List<JsonNode> found = features(api, "near=-97.7431,30.2672");
        assertThat(found).hasSameSizeAs(nearest);
        for (int i = 0; i < found.size(); i++) {
            assertThat(found.get(i).path("id").asText()).isEqualTo(nearest.get(i)[0]);
            assertThat(found.get(i).at("/properties/distance").asDouble())
                    .isCloseTo(Double.parseDouble(nearest.get(i)[1]), within(0.01));
        }
    }

    private static List<JsonNode> features(ApiClient api, String query) throws Exception {
        return api.expect(200, "GET", "state?limit=1000&" + query, "")
                .path("features")
                .valueStream()
                .toList();
    }

    @Test
    void shouldKeepVisitsAndTimersThroughAnExpansionWhileTheTrackerIsStopped() throws Exception {
        PhysicalEntity depot = new PhysicalEntity(
                EntityId.of("depot/1"),
                GeometryCodec.readWkt("POINT (11.5 48.1)"),
                new TreeSet<>(Set.of(Category.of("depot"))));
        EmbeddedStack stack = startStack(
                """
                collections: {depots: {geofences: {stages: [{categories: [depot]}]}, distance: 50}}
                silence: {vans: {topic: 'fleet/watched', after: 1}}
                """,
                List.of(depot));
        MqttTestClient gateway = started.add(MqttTestClient.connected(stack.mqttPort(), "gateway"));
        ChildProcess tracker = start("tracker", "tracker");
        gateway.publish("fleet/watched", AT_LEAST_ONCE, "", "entity", "van/1", "location", "geo:48.1,11.5");
        events.awaitAtLeast(1);
        tracker.terminate(TIMEOUT);
        gateway.publish("fleet/gps", AT_LEAST_ONCE, "", "entity", "van/2", "location", "geo:48.1,11.5");

        try (var expansion = new PartitionExpansion(stack.wiring(), Set.of(), Duration.ofSeconds(25), line -> {})) {
            assertThatThrownBy(() -> expansion.to(7)).hasMessageContaining("start a tracker");
            assertThatThrownBy(expansion::abort).hasMessageContaining("can only be finished");
        }
        gateway.publish("fleet/gps", AT_LEAST_ONCE, "", "entity", "van/2", "location", "geo:48.2,11.5");
        start("tracker", "tracker");
        try (var expansion = new PartitionExpansion(stack.wiring(), Set.of(), TIMEOUT, line -> {})) {
            expansion.to(7);
        }
        // Timers begin to run only now, because the edge of the embedded stack advertises no address.
        start("edge", "edge");

        events.awaitAtLeast(4);
        assertThat(events.byEntity(event -> event.path("event").asText()))
                .isEqualTo(Map.of("van/1", List.of("enter", "silent"), "van/2", List.of("enter", "exit")));
    }

    /**
     * The edge of the embedded stack serves only the subscriber. It advertises no address, so the tracker ignores its
     * heartbeats. Stopping the other edge therefore counts as an outage of all edges.
     */
    @Test
    void shouldMakeNobodySilentWhoGoesOnPublishingAfterAnOutage() throws Exception {
        EmbeddedStack stack = startStack("silence: {vans: {topic: 'fleet/#', after: 8}}", List.of());
        MqttTestClient dispatcher = started.add(MqttTestClient.connected(stack.mqttPort(), "dispatcher"));
        dispatcher.subscribe("fleet/steady", AT_LEAST_ONCE);
        ChildProcess tracker = start("tracker", "tracker");
        ChildProcess edge = start("edge", "edge");
        var gateway = new AtomicReference<>(started.add(MqttTestClient.connected(edge.port("mqtt"), "gateway")));
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        started.add(timer::shutdownNow);
        var unused = timer.scheduleAtFixedRate(
                () -> {
                    var unusedAck = gateway.get().publishAsync("fleet/steady", 1, "{}", "van/steady");
                },
                0,
                1,
                TimeUnit.SECONDS);
        await().atMost(TIMEOUT).until(() -> trackedEntities(tracker) == 1);

        // Twenty deliveries take longer than the silence rule's time. They also show that routing does not wait for the
        // tracker.
        tracker.kill();
        int delivered = dispatcher.received().size();
        gateway.get().publish("fleet/1", AT_LEAST_ONCE, "{}", "entity", "van/stops-without-tracker");
        await().atMost(Duration.ofSeconds(40)).until(() -> dispatcher.received().size() >= delivered + 20);
        start("tracker", "tracker");
        events.awaitAtLeast(1);

        gateway.get().publish("fleet/2", AT_LEAST_ONCE, "{}", "entity", "van/stops-with-the-edge");
        edge.kill();
        await().during(Duration.ofSeconds(20)).atMost(TIMEOUT).until(() -> events.size() == 1);
        gateway.set(started.add(MqttTestClient.connected(start("edge", "edge").port("mqtt"), "gateway")));
        events.awaitAtLeast(2);

        assertThat(events.byEntity(event -> event.path("event").asText()))
                .isEqualTo(Map.of(
                        "van/stops-without-tracker", List.of("silent"), "van/stops-with-the-edge", List.of("silent")));
    }
}
