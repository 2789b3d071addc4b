package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Maps;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.testkit.process.Http;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the history equals its input in both databases, through a kill, an outage and a partition expansion. */
class HistoryFailoverIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** The least time for which the database is down. {@code -Plong} sets five minutes. */
    private static final Duration OUTAGE = Duration.ofSeconds(Long.getLong("hereabouts.history.outage-seconds", 0));

    private static final String RANGE = "from=2017-03-20T00:00:00Z&to=2017-03-23T00:00:00Z";

    /** The collection {@code quiet} publishes no enter and no exit, but must have the same visits. */
    private static final String RULES = """
            collections:
              districts: {geofences: {stages: [{categories: [district]}]}, detect: 'enter,exit'}
              quiet: {geofences: {stages: [{categories: [district]}]}, detect: cross}
            history:
              buses: {topic: 'buses/#'}
            """;

    private record Visit(String entity, String geofence, Instant entered, Optional<Instant> left) {}

    private final TrackerEvents events = new TrackerEvents();

    @TempDir
    Path directory;

    private Cluster cluster;
    private EmbeddedStack stack;
    private MqttTestClient office;
    private ApiClient api;

    @BeforeEach
    void createTopics() throws Exception {
        cluster = new Cluster(directory, 2);
        cluster.applyRules(RULES);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldRecordEachRowOnceThroughAKillAnOutageAndAnExpansion() throws Exception {
        recordInSqlite(HistoryInput.generated());
    }

    @Test
    @Tag("real-data")
    void shouldRecordAustinAndBerlinInSqlite() throws Exception {
        recordInSqlite(HistoryInput.real());
    }

    @Test
    @Tag("real-data")
    void shouldRecordAustinAndBerlinInPostgis() throws Exception {
        recordInPostgis(HistoryInput.real(), Duration.ZERO);
    }

    @Test
    @Tag("chaos")
    void shouldRecordEachRowOnceThroughALongOutageOfPostgis() throws Exception {
        recordInPostgis(HistoryInput.generated(), OUTAGE);
    }

    /** The recorder runs in the console's process. Its outage is a write lock that another program holds. */
    private void recordInSqlite(HistoryInput input) throws Exception {
        ChildProcess victim = cluster.add(cluster.jvm("console").start());
        startStack(input);
        stack.startTracker(cluster.meters);
        killWhileRecording(victim, input.part(0, 4));
        startConsole();
        try (Connection other = DriverManager.getConnection(
                        "jdbc:sqlite:" + directory.resolve("data/history/history.db?busy_timeout=60000"));
                Statement lock = other.createStatement()) {
            lock.execute("BEGIN IMMEDIATE");
            expandWithoutDatabase(input, Duration.ZERO);
        }
        finishAndCompare(input);
    }

    /** The recorder runs in the tracker's process. The outage affects the world model too. */
    private void recordInPostgis(HistoryInput input, Duration outage) throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        FaultProxy proxy = cluster.add(FaultProxy.to(database.host(), database.port()));
        String[] settings = {
            "world.kind=postgis",
            "world.postgis.url=jdbc:postgresql://127.0.0.1:" + proxy.port() + "/" + database.name(),
            "world.postgis.user=" + database.user(),
            "world.postgis.password=" + database.password()
        };
        startStack(input, settings);
        ChildProcess victim = cluster.startTrackerToKill(settings);
        startConsole();
        killWhileRecording(victim, input.part(0, 4));
        stack.startTracker(cluster.meters);
        proxy.cut();
        expandWithoutDatabase(input, outage);
        proxy.restore();
        finishAndCompare(input);
    }

    private void startStack(HistoryInput input, String... settings) throws Exception {
        stack = cluster.startStack(input.world(), settings);
        cluster.add(MqttTestClient.connected(stack.mqttPort(), "events", events))
                .subscribe("$hereabouts/#", AT_LEAST_ONCE);
        office = cluster.add(MqttTestClient.connected(stack.mqttPort(), "office"));
        office.subscribe("buses/live", AT_LEAST_ONCE);
    }

    private void startConsole() throws Exception {
        api = new ApiClient(stack.startConsole(cluster.meters).url(), "Content-Type", "application/json");
    }

    private void killWhileRecording(ChildProcess victim, HistoryInput rows) throws Exception {
        Http endpoint = new Http(victim.port("http"));
        CompletableFuture<Void> kill = Background.run(() -> {
            await().atMost(TIMEOUT)
                    .pollInterval(Duration.ofMillis(20))
                    .untilAsserted(() -> assertThat(endpoint.get("/metrics").body())
                            .containsPattern("hereabouts_history_rows_total\\{table=\"messages\"} [1-9]"));
            victim.kill();
        });
        rows.replay(cluster, directory);
        kill.join();
    }

    private void expandWithoutDatabase(HistoryInput input, Duration outage) throws Exception {
        long ends = System.nanoTime() + outage.toNanos();
        input.part(1, 4).replay(cluster, directory);
        awaitLiveDeliveryAndEvent(input, "van/before");
        try (var expansion = stack.wiring().expansion(Set.of(), TIMEOUT, line -> {})) {
            expansion.to(3);
        }
        input.part(2, 4).replay(cluster, directory);
        await().atMost(outage.plus(TIMEOUT)).until(() -> System.nanoTime() - ends >= 0);
        awaitLiveDeliveryAndEvent(input, "van/after");
    }

    private void awaitLiveDeliveryAndEvent(HistoryInput input, String van) {
        office.publish("buses/live", AT_LEAST_ONCE, van, "entity", van, "location", input.placeInADistrict());
        await().atMost(TIMEOUT)
                .until(() -> office.payloads().contains(van)
                        && events.byEntity(event -> "").containsKey(van));
    }

    private void finishAndCompare(HistoryInput input) throws Exception {
        List<String> steps = new ArrayList<>();
        try (var expansion = stack.wiring().expansion(Set.of(), TIMEOUT, steps::add)) {
            expansion.to(3);
        }
        assertThat(steps).as("a second copy would overwrite newer state").noneMatch(step -> step.startsWith("copied"));
        input.part(3, 4).replay(cluster, directory);
        awaitRecorded();
        // The recorder has left the first generation, which has half of the messages of this rule.
        cluster.applyRules(RULES + "  sensors: {topic: 'sensors/#'}");
        await().atMost(TIMEOUT)
                .until(() -> get("history/track/none").at("/recording/rules").size() == 2);
        assertHistoryEquals(input);
        endRetentionOfFirstGeneration();

        // These replays replace the earlier ones, although the tracker has forgotten the buses.
        api.expect(200, "POST", "state/forget", "{'prefix': 'bus/'}");
        for (int part = 0; part < 4; part++) {
            input.part(part, 4).replay(cluster, directory);
        }
        assertHistoryEquals(input);

        // After the expansion, an entity's events and its publications are in partitions with different numbers.
        api.expect(200, "POST", "state/forget", "{'prefix': 'bus/', 'history': true}");
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(visits("districts")).isEmpty());
        assertThat(get("history/visits?collection=districts").findValuesAsText("entity"))
                .containsExactly("van/before", "van/after");
    }

    private void endRetentionOfFirstGeneration() throws Exception {
        String old = cluster.topics.publications();
        try (Admin admin = Admin.create(cluster.kafka.base("test"))) {
            admin.deleteRecords(Maps.toMap(TopicAdmin.partitions(old, 2), all -> RecordsToDelete.beforeOffset(-1)))
                    .all()
                    .get();
            await().atMost(TIMEOUT)
                    .until(() -> TopicAdmin.partitionsOf(admin, old).isEmpty());
        }
    }

    private void assertHistoryEquals(HistoryInput input) throws Exception {
        awaitRecorded();
        for (Map.Entry<String, List<HistoryInput.Fix>> bus : input.tracks().entrySet()) {
            assertThat(track(bus.getKey()))
                    .as(bus.getKey())
                    .isSortedAccordingTo(Comparator.comparing(HistoryInput.Fix::time))
                    .containsExactlyInAnyOrderElementsOf(bus.getValue());
        }

        // A tracker writes the end of a replay's period and of its open visits after it has committed the last row.
        await().atMost(TIMEOUT).untilAsserted(() -> {
            List<Visit> visits = visits("districts");
            assertThat(visits)
                    .doesNotHaveDuplicates()
                    .hasSizeGreaterThan(input.tracks().size());
            assertThat(visits("quiet")).containsExactlyInAnyOrderElementsOf(visits);
            assertThat(visitsByEvents(input)).isEqualTo(Set.copyOf(visits));
        });

        JsonNode series = api.expect(
                200,
                "POST",
                "history/series?field=v_kfz_mq_hr&step=3600&from=2024-02-29T00:00:00Z&to=2024-04-02T00:00:00Z",
                HistoryInput.EAST_BERLIN);
        assertThat(series.path("series"))
                .isNotEmpty()
                .zipSatisfy(input.hourlySpeeds().entrySet(), (step, hour) -> {
                    assertThat(time(step, "time")).isEqualTo(hour.getKey());
                    assertThat(step.path("count").asLong())
                            .isEqualTo(hour.getValue().getCount());
                    assertThat(step.path("mean").asDouble())
                            .isCloseTo(hour.getValue().getAverage(), within(1e-9));
                });
    }

    /** Waits until all publications and their events are in the database, so that a duplicate would be there too. */
    private void awaitRecorded() throws Exception {
        try (Admin admin = Admin.create(cluster.kafka.base("test"))) {
            ConsumerGroups groups = new ConsumerGroups(admin);
            await().atMost(TIMEOUT)
                    .until(() -> groups.trackers(cluster.topics.at(new Generation(2, 3)))
                                    .lag()
                            == 0);
            await("the recorder to leave the old consumer group")
                    .atMost(TIMEOUT)
                    .until(() -> groups.members(cluster.topics.recorderGroup()).orElse(0) == 0);
        }
        Instant now = Instant.now();
        for (String path : List.of("history/track/none", "history/visits?entity=none")) {
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .untilAsserted(() -> assertThat(time(get(path).path("recording"), "until"))
                            .isAfter(now));
        }
    }

    /**
     * Returns the visits of the buses according to the events that the subscriber has received. A visit without an exit
     * lasts until the last fix.
     */
    private Set<Visit> visitsByEvents(HistoryInput input) {
        Map<String, List<HistoryInput.Fix>> tracks = input.tracks();
        Set<Visit> visits = new HashSet<>();
        for (JsonNode event : events.all()) {
            if (event.path("collection").asText().equals("quiet")) {
                assertThat(event.path("event").asText()).isEqualTo("cross");
            } else if (event.has("replayed")) {
                List<HistoryInput.Fix> track = tracks.get(event.path("entity").asText());
                Visit open = visit(event, "since", Optional.of(track.getLast().time()));
                visits.add(open);
                if (event.path("event").asText().equals("exit")) {
                    visits.remove(open);
                    visits.add(visit(event, "since", Optional.of(time(event, "time"))));
                }
            }
        }
        return visits;
    }

    private List<Visit> visits(String collection) throws Exception {
        return api.allPages("history/visits?collection=" + collection + "&" + RANGE, "visits").stream()
                .map(each -> visit(
                        each,
                        "entered",
                        Optional.ofNullable(each.path("left").textValue()).map(Instant::parse)))
                .toList();
    }

    private static Visit visit(JsonNode json, String entered, Optional<Instant> left) {
        return new Visit(json.path("entity").asText(), json.path("geofence").asText(), time(json, entered), left);
    }

    private List<HistoryInput.Fix> track(String bus) throws Exception {
        return api.allPages("history/track/" + URLEncoder.encode(bus, UTF_8) + "?" + RANGE, "features").stream()
                .map(fix -> new HistoryInput.Fix(
                        time(fix.path("properties"), "time"),
                        fix.at("/geometry/coordinates/0").asDouble(),
                        fix.at("/geometry/coordinates/1").asDouble(),
                        fix.at("/properties/topic").asText(),
                        fix.at("/properties/payload/speed").asDouble()))
                .toList();
    }

    private JsonNode get(String path) throws Exception {
        return api.expect(200, "GET", path, "");
    }

    private static Instant time(JsonNode json, String member) {
        return Instant.parse(json.path(member).asText());
    }
}
