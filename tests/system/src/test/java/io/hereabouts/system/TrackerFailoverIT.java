package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.bridge.Edge;
import io.hereabouts.cli.launcher.Component;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.testkit.process.WebhookReceiver;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the tracker through kills, outages and a partition expansion. */
class TrackerFailoverIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** The time of the silence rule. It is shorter than the 10 s for which a killed tracker keeps its partitions. */
    private static final Duration SILENCE = Duration.ofSeconds(8);

    private static final String VANS = """
            collections: {depots: {geofences: {stages: [{categories: [depot]}]}, distance: 50, max-speed: off}}
            silence: {vans: {topic: 'fleet/watched', after: %d}}
            """.formatted(SILENCE.toSeconds());

    private static final String NEAR_TRUCKS =
            "near: {geofences: {moving: 'truck/*'}, distance: 50, topic: 'workers', max-speed: off}";

    /** The rounds of {@link #drive} for which the trucks stay. They outlast the two seconds until a position counts. */
    private static final int TRUCK_ROUNDS = 12;

    /** Workers and trucks in both partitions, so that the backlog of either partition can be processed first. */
    private static final List<String> WORKERS = onePerPartition("worker/");

    private static final List<String> TRUCKS = onePerPartition("truck/");

    private static final String WEBHOOKS = """
            webhooks:
              audit: {events: 'depots/#', url: '%s'}
              dispatch: {events: 'depots/#', url: 'http://127.0.0.1:%d/'}
            """;

    /** The least time for which a receiver is down after the kill. {@code -Plong} sets five minutes. */
    private static final Duration OUTAGE = Duration.ofSeconds(Long.getLong("hereabouts.webhook.outage-seconds", 0));

    private static final PhysicalEntity DEPOT = new PhysicalEntity(
            EntityId.of("depot/1"),
            GeometryCodec.readWkt("POINT (11.5 48.1)"),
            new TreeSet<>(Set.of(Category.of("depot"))));
    private static final String AT_THE_DEPOT = "geo:48.1,11.5";
    private static final String AWAY = "geo:48.2,11.5";
    private static final String FAR_AWAY = "geo:48.3,11.5";

    private static final String AUSTIN = """
            collections:
              districts: {geofences: {stages: [{categories: [district]}]}, hysteresis: 0}
              stops: {geofences: {stages: [{categories: [stop]}]}, distance: 50, hysteresis: 0}
            """;

    /**
     * The SQL that computes the expected events. An enter is a fix inside a geofence whose predecessor was outside, and
     * an exit is the reverse.
     */
    private static final String EXPECTED_EVENTS = """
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

    private final TrackerEvents events = new TrackerEvents();

    @TempDir
    Path directory;

    private Cluster cluster;
    private EmbeddedStack stack;
    private MqttTestClient gateway;
    private String[] settings = {};

    @AfterEach
    void stop() {
        cluster.close();
    }

    @BeforeEach
    void createTopics() throws Exception {
        cluster = new Cluster(directory, 2);
    }

    /**
     * Starts everything but a tracker, and subscribes to all events. The edge of this stack advertises no address, so
     * its heartbeats do not advance the tracker's timers.
     */
    private void startStack(String rules, List<PhysicalEntity> world, String... more) throws Exception {
        cluster.applyRules(rules);
        settings = more;
        stack = cluster.startStack(world, settings);
        cluster.add(MqttTestClient.connected(stack.mqttPort(), "office", events))
                .subscribe("$hereabouts/events/#", AT_LEAST_ONCE);
        gateway = cluster.add(MqttTestClient.connected(stack.mqttPort(), "gateway"));
    }

    /** Starts an edge whose heartbeats advance the tracker's timers. */
    private Edge startTimers() throws Exception {
        OpsEndpoint endpoint =
                cluster.add(OpsEndpoint.open(Settings.opsAddress(cluster.settings()), new ProcessHealth(List.of())));
        Edge edge = cluster.startEdge("timers", config -> config.heartbeat(Duration.ofMillis(500)));
        edge.serve(endpoint);
        return edge;
    }

    private static List<String> onePerPartition(String prefix) {
        return IntStream.range(0, 2)
                .mapToObj(partition -> IntStream.iterate(0, n -> n + 1)
                        .mapToObj(n -> prefix + n)
                        .filter(id -> Partitions.partitionOf(id.getBytes(UTF_8), 2) == partition)
                        .findFirst()
                        .orElseThrow())
                .toList();
    }

    private void publish(String topic, String van, String location) {
        gateway.publish(topic, AT_LEAST_ONCE, "", "entity", van, "location", location);
    }

    private Map<String, List<String>> eventsByVan() {
        return events.byEntity(event -> event.path("event").asText());
    }

    /**
     * Vans enter and leave the depot all the time, and one van stops publishing while no tracker runs. The second
     * tracker finds the state directory of the killed one. The receiver of the webhook {@code dispatch} is down from
     * the start until the second tracker has taken over, and that of {@code audit} is always up. Meanwhile, trucks
     * come to workers and leave again.
     */
    @Test
    void shouldReportEachEventOnceAndNoFalseSilenceThroughAKill() throws Exception {
        WebhookReceiver audit = cluster.add(new WebhookReceiver(0));
        int dispatchPort = Ports.free();
        startStack(
                VANS.replace("{depots:", "{" + NEAR_TRUCKS + ", depots:")
                        + WEBHOOKS.formatted(audit.url("/"), dispatchPort),
                List.of(DEPOT));
        ChildProcess victim = cluster.add(cluster.jvm("tracker", settings).start());
        startTimers();
        victim.awaitReady();
        List<String> vans = List.of("van/1", "van/2", "van/3", "van/4");
        AtomicBoolean driving = new AtomicBoolean(true);
        CompletableFuture<List<String>> trip = Background.supply(() -> drive(vans, driving));
        events.awaitAtLeast(10 * vans.size());
        await().until(() -> !audit.posts().isEmpty());

        victim.kill();
        long outageEnds = System.nanoTime() + OUTAGE.toNanos();
        publish("fleet/watched", "van/stops", AWAY);
        stack.startTracker(cluster.meters);
        await().atMost(OUTAGE.plus(TIMEOUT)).until(() -> System.nanoTime() - outageEnds >= 0);
        publish("fleet/gps", "van/late", AT_THE_DEPOT);
        await().until(() -> postedByVan(audit).containsKey("van/late"));
        WebhookReceiver dispatch = cluster.add(new WebhookReceiver(dispatchPort));

        await().until(() -> eventsByVan().containsKey("van/stops"));
        await().until(() ->
                eventsByVan().getOrDefault(WORKERS.get(0), List.of()).size() >= 3 * TRUCKS.size());
        driving.set(false);
        List<String> expected = trip.join();
        // The vans do become silent after their trip, so later events are ignored.
        await().untilAsserted(() -> assertThat(vans)
                .allSatisfy(van -> assertThat(eventsByVan().get(van)).startsWith(expected.toArray(String[]::new))));
        assertThat(eventsByVan()).containsEntry("van/stops", List.of("silent"));
        awaitEncounters(expected.size());
        await().untilAsserted(() -> {
            Map<String, List<JsonNode>> published = byVan(events.all().stream()
                    .filter(event -> event.path("collection").asText().equals("depots")));
            assertThat(postedByVan(audit)).isEqualTo(published);
            assertThat(postedByVan(dispatch)).isEqualTo(published);
        });
    }

    /** Returns the events that a receiver has got, in the order of their arrival and without duplicates. */
    private static Map<String, List<JsonNode>> postedByVan(WebhookReceiver receiver) throws IOException {
        Map<String, JsonNode> byId = new LinkedHashMap<>();
        ObjectMapper json = new ObjectMapper();
        for (WebhookReceiver.Post post : receiver.posts()) {
            byId.putIfAbsent(
                    post.id(),
                    json.readValue(post.body(), ObjectNode.class).remove(List.of("entityName", "geofenceName")));
        }
        return byVan(byId.values().stream());
    }

    private static Map<String, List<JsonNode>> byVan(Stream<JsonNode> events) {
        return events.collect(
                Collectors.groupingBy(event -> event.path("entity").asText()));
    }

    /**
     * Moves the vans in and out of the depot, and returns the events that each van must cause. The trucks come to the
     * workers and leave them more slowly, and the workers report just before the trucks move.
     */
    private List<String> drive(List<String> vans, AtomicBoolean driving) {
        List<String> expected = new ArrayList<>();
        while (driving.get()) {
            boolean enters = expected.size() % 2 == 0;
            vans.forEach(van -> publish("fleet/watched", van, enters ? AT_THE_DEPOT : AWAY));
            int round = expected.size();
            if (round % TRUCK_ROUNDS == 0) {
                TRUCKS.forEach(truck -> publish("trucks", truck, round / TRUCK_ROUNDS % 2 == 0 ? AWAY : FAR_AWAY));
            } else if (round % TRUCK_ROUNDS == TRUCK_ROUNDS - 1) {
                WORKERS.forEach(worker -> publish("workers", worker, AWAY));
            }
            expected.add(enters ? "enter" : "exit");
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
        }
        return expected;
    }

    /** Waits until each worker has exactly the events that these rounds of {@link #drive} must cause. */
    private void awaitEncounters(int rounds) {
        List<String> expected = IntStream.range(0, rounds / TRUCK_ROUNDS)
                .boxed()
                .flatMap(stay -> TRUCKS.stream().sorted().map(truck -> (stay % 2 == 0 ? "enter " : "exit ") + truck))
                .toList();
        await().untilAsserted(() -> {
            Map<String, List<String>> found = events.byEntity(event ->
                    event.path("event").asText() + " " + event.path("geofence").asText());
            assertThat(WORKERS)
                    .allSatisfy(worker -> assertThat(found.get(worker)).isEqualTo(expected));
        });
    }

    @Test
    @Tag("chaos")
    void shouldReportEachEncounterWithTwoTrackersThroughAKillAndAnExpansion() throws Exception {
        startStack("collections: {" + NEAR_TRUCKS + "}", List.of());
        ChildProcess victim = cluster.add(cluster.jvm("tracker", settings)
                .settings(Map.of("data", directory.resolve("victim")))
                .start());
        stack.startTracker(cluster.meters);
        Http victimsEndpoint = new Http(victim.port("http"));
        AtomicBoolean driving = new AtomicBoolean(true);
        CompletableFuture<List<String>> trip = Background.supply(() -> drive(List.of(), driving));
        // Each partition has one worker and one truck.
        await().atMost(TIMEOUT)
                .until(() -> victimsEndpoint.metrics().getOrDefault("hereabouts_tracker_entities", 0.0) == 2);
        int twoStays = 2 * WORKERS.size() * TRUCKS.size();
        events.awaitAtLeast(events.size() + twoStays);

        victim.kill();
        events.awaitAtLeast(events.size() + 2 * twoStays);
        expand();
        events.awaitAtLeast(events.size() + twoStays);
        driving.set(false);

        awaitEncounters(trip.join().size());
    }

    @Test
    @Tag("chaos")
    void shouldGiveADeviceTimeToReconnectAfterAnOutageOfAllEdges() throws Exception {
        startStack(VANS, List.of(DEPOT));
        stack.startTracker(cluster.meters);
        Edge edge = startTimers();
        publish("fleet/watched", "van/1", AWAY);

        edge.close();
        await().during(SILENCE.dividedBy(2)).until(() -> events.size() == 0);
        long restart = System.nanoTime();
        startTimers();

        events.awaitAtLeast(1);
        assertThat(Duration.ofNanos(System.nanoTime() - restart)).isGreaterThanOrEqualTo(SILENCE);
        assertThat(eventsByVan()).isEqualTo(Map.of("van/1", List.of("silent")));
    }

    @Test
    @Tag("chaos")
    void shouldKeepVisitsAndTimersThroughAnExpansionWhileTheTrackerIsStopped() throws Exception {
        String rules = VANS.replace("{vans:", "{depots: {after: 8, entities: {stages: [{categories: [depot]}]}}, vans:")
                + "alarms: {watched: {raise: \"topic == 'fleet/watched'\"}}";
        startStack(rules, List.of(DEPOT));
        Component tracker = startTrackerComponent();
        publish("fleet/watched", "van/1", AT_THE_DEPOT);
        events.awaitAtLeast(1);
        tracker.close();
        publish("fleet/gps", "van/2", AT_THE_DEPOT);

        try (var expansion = stack.wiring().expansion(Set.of(), Duration.ofSeconds(2), line -> {})) {
            // An earlier step may time out too. The next attempt then resumes the expansion.
            await().untilAsserted(
                            () -> assertThatThrownBy(() -> expansion.to(3)).hasMessageContaining("start a tracker"));
            assertThatThrownBy(expansion::abort).hasMessageContaining("can only be finished");
        }
        publish("fleet/gps", "van/2", AWAY);
        startTrackerComponent();
        expand();
        publish("fleet/gps", "van/1", AT_THE_DEPOT);
        startTimers();

        events.awaitAtLeast(7);
        assertThat(eventsByVan())
                .isEqualTo(Map.of(
                        "van/1", List.of("enter", "raised", "cleared", "silent"),
                        "van/2", List.of("enter", "exit"),
                        "depot/1", List.of("silent")));
    }

    @Test
    void shouldTestABacklogAgainstTheRulesOfItsTime() throws Exception {
        String rules = "alarms: {%s: {raise: \"topic == 'fleet/sos'\"}}";
        startStack(rules.formatted("before"), List.of());
        publish("fleet/sos", "van/1", AWAY);
        // A change applies from five seconds before it was stored.
        long changeable = System.currentTimeMillis() + 5_100;
        await().until(() -> System.currentTimeMillis() > changeable);
        cluster.applyRules(rules.formatted("after"));
        publish("fleet/sos", "van/2", AWAY);

        startTrackerComponent();

        events.awaitAtLeast(3);
        assertThat(events.byEntity(event ->
                        event.path("rule").asText() + " " + event.path("event").asText()))
                .isEqualTo(
                        Map.of("van/1", List.of("before raised", "before cleared"), "van/2", List.of("after raised")));
    }

    private Component startTrackerComponent() throws Exception {
        return cluster.add(Component.start(Component.Kind.TRACKER, cluster.settings(settings), waitsFor -> {}));
    }

    private void expand() throws Exception {
        try (var expansion = stack.wiring().expansion(Set.of(), TIMEOUT, line -> {})) {
            expansion.to(3);
        }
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
        List<String[]> positions = Austin.positions(austin);
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        loadIntoPostgis(database, sites, positions);
        Map<String, List<String>> expected = rows(database, EXPECTED_EVENTS).stream()
                .collect(Collectors.groupingBy(row -> row[0], Collectors.mapping(row -> row[1], Collectors.toList())));
        int total = expected.values().stream().mapToInt(List::size).sum();
        assertThat(total).isGreaterThan(positions.size() / 2);

        startStack(
                AUSTIN,
                sites,
                "world.kind=postgis",
                "world.postgis.url=" + database.url(),
                "world.postgis.user=" + database.user(),
                "world.postgis.password=" + database.password());
        ApiClient api =
                new ApiClient(stack.startConsole(new SimpleMeterRegistry()).url(), "Accept", "*/*");
        ChildProcess victim = cluster.add(cluster.jvm("tracker", settings)
                .settings(Map.of("data", directory.resolve("victim")))
                .start());
        stack.startTracker(cluster.meters);
        Http victimsEndpoint = new Http(victim.port("http"));
        int tenth = positions.size() / 10;
        replay(positions.subList(0, tenth)).join();
        await().atMost(TIMEOUT)
                .until(() -> victimsEndpoint.metrics().getOrDefault("hereabouts_tracker_entities", 0.0) > 0);

        int beforeKill = events.size();
        CompletableFuture<Void> second = replay(positions.subList(tenth, 5 * tenth));
        events.awaitAtLeast(beforeKill + total / 10);
        victim.kill();
        second.join();
        // The killed tracker's partitions still have a backlog when the expansion begins.
        CompletableFuture<Void> third = replay(positions.subList(5 * tenth, 7 * tenth));
        expand();
        third.join();
        replay(positions.subList(7 * tenth, positions.size())).join();
        events.awaitAtLeast(total);

        await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> assertStateAgreesWithPostgis(api, database));
        assertThat(events.byEntity(event -> String.join(
                        " ",
                        String.valueOf(
                                Instant.parse(event.path("time").asText()).getEpochSecond()),
                        event.path("event").asText(),
                        event.path("geofence").asText())))
                .isEqualTo(expected);
    }

    private CompletableFuture<Void> replay(List<String[]> rows) throws Exception {
        return Austin.replay(rows, 0, cluster.kafka, cluster.topics, directory);
    }

    /** Creates the tables {@code site}, {@code fix} without the positions at 0,0, and {@code last_fix}. */
    private void loadIntoPostgis(TestPostgis.Database database, List<PhysicalEntity> sites, List<String[]> positions) {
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
        database.sql("""
                CREATE TABLE site (id, shape) AS VALUES %s;
                CREATE TABLE fix AS
                SELECT bus, row_number() OVER (PARTITION BY bus ORDER BY line) AS n, time, ST_Point(lon, lat, 4326) AS at
                FROM (VALUES %s) AS v (line, bus, time, lon, lat) WHERE lat <> 0;
                CREATE INDEX ON fix USING gist ((at::geography));
                CREATE TABLE last_fix AS SELECT DISTINCT ON (bus) bus, at FROM fix ORDER BY bus, n DESC;
                ANALYZE
                """.formatted(siteRows, fixRows));
    }

    private static List<String[]> rows(TestPostgis.Database database, String query) {
        return database.sql(query).lines().map(line -> line.split("\\|", -1)).toList();
    }

    private void assertStateAgreesWithPostgis(ApiClient api, TestPostgis.Database database) throws Exception {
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
        List<String[]> nearest = rows(
                database,
                "SELECT bus, ST_Distance(at::geography, " + center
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
}
