package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static com.hivemq.client.mqtt.datatypes.MqttQos.EXACTLY_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.hereabouts.system.FeedServer;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lets the previous release store some state, runs the commands of the guide to upgrading, and checks that this version
 * continues from that state. The previous release is built from the Git history, and kept in {@code target}.
 */
@Tag("slow")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class UpgradeIT {

    private static final String OLD_VERSION = "4.1.0";

    /** The commit of that release. */
    private static final String OLD_COMMIT = "7ffc53a4fd8e5fe09425beb128bf6c0ea63f54e3";

    private static final Path OLD_INSTALLATION =
            Path.of("target", "installation-" + OLD_VERSION).toAbsolutePath();
    private static final Path ROOT = Path.of("../..").toAbsolutePath();
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final long SESSION_SECONDS = 3_600;
    private static final String EVENTS = "$hereabouts/events/";
    private static final String AT_SITE_12 = "{\"lon\": 13.4247, \"lat\": 52.4868}";
    private static final String AT_SITE_13 = "{\"lon\": 13.4610, \"lat\": 52.4937}";
    private static final String REPLAYED_TIME = "2024-03-04T09:00:00Z";
    private static final String SQLITE_HISTORY = "data/history/history.db";

    private final int mqttPort = Ports.free();
    private final int consolePort = Ports.free();
    private final int fieldPort = Ports.free();

    /** The installation whose launcher is on the path. */
    private Path installation = OLD_INSTALLATION;

    /** Whether the system has a security file, so that clients and commands must log in. */
    private boolean secured;

    /** The answer of the previous release for the latest state of all entities. */
    private JsonNode oldState = MissingNode.getInstance();

    /** A time after the last message to the previous release, and before the first message to this version. */
    private Instant stoppedAt = Instant.EPOCH;

    @TempDir
    Path home;

    @AutoClose
    private final FeedServer feed = new FeedServer();

    UpgradeIT() throws IOException {}

    @BeforeAll
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    static void buildOldVersion(@TempDir Path sources) throws Exception {
        if (!Files.exists(OLD_INSTALLATION)) {
            ShellCommand.run(
                    """
                    set -e
                    git -c safe.directory='*' -C "$ROOT" archive "$COMMIT" | tar -x \\
                        || { echo "This test needs the Git history; run 'git fetch --unshallow'"; exit 1; }
                    mvn -B -q -Dquick -pl cli -am package
                    rm -rf "$TARGET.part"
                    mv cli/target/quick/hereabouts "$TARGET.part"
                    mv "$TARGET.part" "$TARGET"
                    """,
                    sources,
                    Map.of("ROOT", ROOT.toString(), "COMMIT", OLD_COMMIT, "TARGET", OLD_INSTALLATION.toString()));
        }
    }

    @Test
    void shouldUpgradeOneProcessAndAFieldEdge() throws Throwable {
        runOldVersion("kafka.port=" + Ports.free());
        try (ShellCommand field = startFieldEdge();
                MqttTestClient bus = MqttTestClient.connected(fieldPort, "bus")) {
            bus.publish("doors/12", AT_LEAST_ONCE, "from the journal", "entity", "site/12");
            bus.disconnect();
            stop(field);
        }

        upgrade("One process", () -> {
            assertEverythingContinues();
            try (MqttTestClient office = client("office");
                    ShellCommand field = startFieldEdge()) {
                assertThat(office.resumeSession(SESSION_SECONDS)).isTrue();
                await().atMost(TIMEOUT)
                        .untilAsserted(() ->
                                assertThat(office.payloads()).as("%s", field).contains("from the journal"));
            }
        });
        assertThat(home.resolve(SQLITE_HISTORY)).exists();
    }

    @Test
    void shouldUpgradeToSeparateProcessesWithPostgisAndASecurityFile() throws Throwable {
        secured = true;
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        Path password = Files.writeString(home.resolve("password"), database.password());
        try (TestKafka kafka = TestKafka.shared()) {
            runOldVersion(
                    """
                    kafka.bootstrap-servers=%s
                    topics.prefix=%s
                    world.kind=postgis
                    world.postgis.url=%s
                    world.postgis.user=%s
                    world.postgis.password-file=%s
                    security.file=security.yaml
                    """.formatted(kafka.bootstrapServers(), kafka.prefix(), database.url(), database.user(), password));
            upgrade("Separate processes", this::assertEverythingContinues);
        }
        assertThat(home.resolve(SQLITE_HISTORY)).doesNotExist();
    }

    private void runOldVersion(String storageSettings) throws Exception {
        writeOldConfiguration(storageSettings);
        assertThat(ShellCommand.run("hereabouts --version", home, environment()))
                .contains("hereabouts " + OLD_VERSION);
        if (secured) {
            writeOldSecurityFile();
        }
        try (ShellCommand up = start("up --config hereabouts.properties --set rules.file=rules.yaml", "console: ")) {
            createState();
            createFeedItems();
            oldState = get("state");
            stop(up);
        }
        stoppedAt = Instant.now();
    }

    /** Installs this version, follows a section of the guide, and runs the check while its servers still run. */
    private void upgrade(String heading, Executable check) throws Throwable {
        installation = Launcher.home();
        Files.writeString(home.resolve("steps.md"), section("Stop and back up") + section(heading) + "## End");
        try (Walkthrough reader = new Walkthrough(home, "steps.md", environment())) {
            reader.followUntil("## End");
            check.execute();
        }
    }

    private ShellCommand startFieldEdge() throws IOException {
        return start(
                "edge --set edge.mode=field --set data=bus --set http.port=0 --set mqtt.port=" + fieldPort
                        + " --set field.uplink=mqtt://127.0.0.1:" + mqttPort,
                "edge ready");
    }

    private ShellCommand start(String arguments, String whenReady) throws IOException {
        var server = new ShellCommand("hereabouts " + arguments, home, environment());
        try {
            await().atMost(TIMEOUT)
                    .until(() -> !server.isAlive() || server.output().contains(whenReady));
            assertThat(server.isAlive()).as("%s", server).isTrue();
            return server;
        } catch (RuntimeException | AssertionError e) {
            server.close();
            throw e;
        }
    }

    private static void stop(ShellCommand server) throws InterruptedException {
        assertThat(server.terminate()).as("%s", server).isIn(0, ChildProcess.SIGTERM_EXIT_CODE);
    }

    private void writeOldConfiguration(String storageSettings) throws IOException {
        Files.writeString(home.resolve("hereabouts.properties"), """
                topics.partitions=2
                http.port=0
                mqtt.port=%s
                console.port=%s
                %s
                """.formatted(mqttPort, consolePort, storageSettings));
        Files.writeString(home.resolve("rules.yaml"), """
                publish:
                  - {topic: 'fleet/{id}', entity: 'van/{id}', location: {lon: /lon, lat: /lat}}
                  - {topic: 'bikes/{id}', entity: 'bike/{id}', location: {lon: /lon, lat: /lat, time: /at}}
                collections: {customers: {topic: 'fleet/#', geofences: {stages: [{categories: [site]}]}, distance: 50}}
                silence: {quiet: {topic: 'meters/#', after: 2}}
                alarms: {warm: {topic: 'fridges/#', raise: 'payload.celsius > 8'}}
                aggregates: {parked: {collection: customers, topic: 'fleet/#', fields: {north: {max: payload.lat}}}}
                history: {fleet: {topic: 'fleet/#'}, fridges: {topic: 'fridges/#'}, parking: {topic: 'parking/#'}}
                """);
        Files.writeString(home.resolve("parking.yaml"), """
                each: /garages
                to: 'parking/{item.id}'
                entity: 'garage/{item.id}'
                location: {lon: item.lon, lat: item.lat}
                fields: {free: item.free}
                """);
    }

    private void writeOldSecurityFile() throws Exception {
        ShellCommand.run("""
                cat >security.yaml <<END
                users:
                  ann: {password: '$(echo secret | hereabouts password)', roles: [operator, reader]}
                anonymous: {roles: [reader]}
                roles:
                  reader: {permissions: [read-world, read-state, read-history]}
                  operator:
                    publish: [{topics: '#', about: anything}]
                    subscribe: [{topics: ['#', '\\$hereabouts/events/#']}]
                    permissions: [administer]
                END
                """, home, environment());
    }

    private MqttTestClient client(String id) {
        var builder = MqttTestClient.builder(mqttPort, id);
        return (secured ? builder.credentials("ann", "secret") : builder).build();
    }

    /**
     * Leaves two vans inside site 12, a replayed van, a raised alarm, a silent meter, retained messages, and two
     * offline sessions with queues.
     */
    private void createState() throws Exception {
        Files.copy(ROOT.resolve("docs/examples/sites.csv"), home.resolve("sites.csv"));
        ShellCommand.run(
                "hereabouts world import sites.csv --category site --config hereabouts.properties",
                home,
                environment());
        try (MqttTestClient office = client("office").startSession(SESSION_SECONDS);
                MqttTestClient dispatcher = client("dispatcher").startSession(SESSION_SECONDS);
                MqttTestClient device = client("device").connect()) {
            office.subscribe(
                    "doors/#",
                    EXACTLY_ONCE,
                    "neighborhood",
                    "{\"stages\": [{\"categories\": [\"site\"], \"filter\": \"properties.tier == 'gold'\"}]}");
            office.disconnect();
            dispatcher.subscribe(EVENTS + "#", AT_LEAST_ONCE);
            dispatcher.disconnect();

            device.publish("doors/12", EXACTLY_ONCE, "first", "entity", "site/12");
            device.publish("doors/12", EXACTLY_ONCE, "second", "entity", "site/12");
            device.publish("fridges/14", AT_LEAST_ONCE, "{\"celsius\": 9}", "entity", "site/14");
            device.publish("meters/1", AT_LEAST_ONCE, "1", "entity", "meter/1");
            retain(device, "notices/all", "kept");
            retain(device, "notices/site", "kept at 12", "entity", "site/12");
            retain(device, "notices/site", "old at 13", "entity", "site/13");
            device.publish(
                    "fleet/6",
                    AT_LEAST_ONCE,
                    "{\"lon\": 13.3, \"lat\": 52.6, \"load\": 60}",
                    "event-time",
                    REPLAYED_TIME,
                    "replayed",
                    "true");
            device.subscribe(EVENTS + "customers/#", AT_LEAST_ONCE);
            // The fix is repeated, because the tracker may not have the imported sites yet.
            await().atMost(TIMEOUT).until(() -> {
                device.publish("fleet/8", AT_LEAST_ONCE, AT_SITE_12);
                return !device.received().isEmpty();
            });
            device.publish("fleet/8", AT_LEAST_ONCE, "{\"lon\": 13.4247, \"lat\": 52.4868, \"load\": 80}");
            device.publish("fleet/7", AT_LEAST_ONCE, "{\"lon\": 13.4248, \"lat\": 52.4869, \"load\": 70}");
        }
        awaitAnswer("state?alarmed=true", "site/14");
        awaitAnswer("state?silent=true", "meter/1");
        awaitAnswer("state?inside=site/12", "van/7", "van/8");
        awaitAnswer("state?prefix=van/", "\"load\":60", "\"load\":70", "\"load\":80");
        awaitAnswer("state/site/12", "\"north\":52.4869,\"members\":2");
        awaitAnswer("history/visits?geofence=site/12", "van/7", "van/8");
        awaitAnswer("events?entity=site/14", "raised");
        awaitAnswer("history/series?entity=site/14&field=celsius", "\"max\":9");
        awaitAnswer("history/track/van/6?from=" + REPLAYED_TIME, "52.6");
        awaitAnswer("history/track/van/7", "52.4869");
    }

    private void createFeedItems() throws Exception {
        pollGarages(Map.of("same", 1, "changed", 2, "gone", 3));
        awaitAnswer("state?prefix=garage/", "garage/same", "garage/changed", "garage/gone");
    }

    /** Lets a source poll a feed that lists these garages with their free spaces, and returns the source's output. */
    private String pollGarages(Map<String, Integer> free) throws Exception {
        List<Map<String, Object>> garages = free.entrySet().stream()
                .map(each ->
                        Map.<String, Object>of("id", each.getKey(), "lon", 13.1, "lat", 52.4, "free", each.getValue()))
                .toList();
        feed.serve(new ObjectMapper().writeValueAsBytes(Map.of("garages", garages)));
        Files.writeString(home.resolve("key.txt"), "X-Key: " + FeedServer.KEY + "\n");
        String arguments = " --id parking --header-file key.txt --mapping parking.yaml --config hereabouts.properties";
        try (ShellCommand source = start("source '" + feed.url() + "'" + arguments, "source ready")) {
            stop(source);
            return source.output();
        }
    }

    private static void retain(MqttTestClient client, String topic, String payload, String... userProperties) {
        client.blocking()
                .publish(MqttPackets.message(topic, AT_LEAST_ONCE, payload, userProperties)
                        .extend()
                        .retain(true)
                        .build());
    }

    private void assertEverythingContinues() throws Exception {
        awaitAnswer("entities/site/13", "Treptow warehouse");
        assertLatestStateIsUnchanged();
        assertRetainedMessagesRemain();
        assertSessionsAndRulesContinue();
        assertLatestStateContinues();
        assertHistoryContinues();
        assertFeedContinues();
    }

    /** Only the previous release has seen the garage that is gone. */
    private void assertFeedContinues() throws Exception {
        assertThat(pollGarages(Map.of("same", 1, "changed", 20))).contains("listed 2, changed 1, removed 1");

        awaitAnswer("state/garage/changed", "\"free\":20");
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(entities("prefix=garage/")).containsExactly("garage/changed", "garage/same"));
        awaitAnswer("state/garage/gone?at=" + stoppedAt, "\"free\":3");
        awaitAnswer("state/garage/changed?at=" + stoppedAt, "\"free\":2}");
    }

    private void assertLatestStateIsUnchanged() {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            JsonNode state = get("state");
            for (String key : List.of("id", "geometry", "fixTime", "payload", "geofence", "rule", "since", "silent")) {
                assertThat(state.path("features").findValues(key))
                        .as(key)
                        .isNotEmpty()
                        .isEqualTo(oldState.path("features").findValues(key));
            }
        });
    }

    private void assertRetainedMessagesRemain() {
        try (MqttTestClient device = client("device").connect()) {
            retain(device, "notices/site", "new at 13", "entity", "site/13");
            await().atMost(TIMEOUT).untilAsserted(() -> {
                try (MqttTestClient reader = client("reader").connect()) {
                    reader.subscribe("notices/#", AT_LEAST_ONCE);
                    // A subscription gets its retained messages before any live message.
                    reader.publish("notices/end", AT_LEAST_ONCE, "end");
                    await().atMost(TIMEOUT).until(() -> reader.payloads().contains("end"));
                    assertThat(reader.payloads()).containsExactlyInAnyOrder("kept", "kept at 12", "new at 13", "end");
                }
            });
        }
    }

    /** The first fix and the first temperature change nothing, so they must cause no second event. */
    private void assertSessionsAndRulesContinue() {
        try (MqttTestClient office = client("office");
                MqttTestClient dispatcher = client("dispatcher");
                MqttTestClient device = client("device").connect()) {
            assertThat(office.resumeSession(SESSION_SECONDS)).isTrue();
            assertThat(dispatcher.resumeSession(SESSION_SECONDS)).isTrue();

            device.publish("doors/13", EXACTLY_ONCE, "outside the neighborhood", "entity", "site/13");
            device.publish("doors/12", EXACTLY_ONCE, "third", "entity", "site/12");
            device.publish("fleet/7", AT_LEAST_ONCE, AT_SITE_12);
            device.publish("fleet/7", AT_LEAST_ONCE, AT_SITE_13);
            device.publish("fridges/14", AT_LEAST_ONCE, "{\"celsius\": 10}", "entity", "site/14");
            device.publish("fridges/14", AT_LEAST_ONCE, "{\"celsius\": 5}", "entity", "site/14");
            device.publish("meters/1", AT_LEAST_ONCE, "2", "entity", "meter/1");

            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(office.payloads()).containsExactly("first", "second", "third");
                assertThat(events(dispatcher, "customers"))
                        .containsExactlyInAnyOrder("enter/site/12", "enter/site/12", "exit/site/12", "enter/site/13");
                assertThat(events(dispatcher, "warm")).containsExactly("raised", "cleared");
                assertThat(events(dispatcher, "quiet")).containsExactly("silent", "resumed", "silent");
            });
        }
    }

    /** Returns the topic names of the received events of a rule, without their common prefix. */
    private static List<String> events(MqttTestClient subscriber, String rule) {
        String prefix = EVENTS + rule + "/";
        return subscriber.received().stream()
                .map(event -> event.getTopic().toString())
                .filter(topic -> topic.startsWith(prefix))
                .map(topic -> topic.substring(prefix.length()))
                .toList();
    }

    /** Only the previous release has received the load of van 7, and the position of van 8. */
    private void assertLatestStateContinues() {
        awaitAnswer("state/van/7", "[13.461,52.4937]", "\"load\":70");
        awaitAnswer("state/site/12", "\"north\":52.4868,\"members\":1");
        awaitAnswer("state/site/13", "\"north\":52.4937,\"members\":1");
    }

    private void assertHistoryContinues() throws Exception {
        String before = "at=" + stoppedAt;
        String after = "at=" + Instant.now();
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(get("history/track/van/7").findValuesAsText("lat"))
                    .containsExactly("52.4869", "52.4868", "52.4937");
            assertThat(get("events?entity=site/14").findValuesAsText("event"))
                    .containsExactlyInAnyOrder("raised", "cleared");
            assertThat(get("history/visits?entity=van/7").findValuesAsText("geofence"))
                    .containsExactlyInAnyOrder("site/12", "site/13");
            assertThat(get("history/series?entity=site/14&field=celsius").findValues("sum").stream()
                            .mapToInt(JsonNode::asInt)
                            .sum())
                    .isEqualTo(9 + 10 + 5);
        });

        awaitAnswer("state/van/6?at=" + REPLAYED_TIME, "[13.3,52.6]", "\"load\":60");
        awaitAnswer("state/van/7?" + before, "[13.4248,52.4869]", "\"load\":70");
        awaitAnswer("state/van/7?" + after, "[13.461,52.4937]", "\"load\":70");
        assertThat(entities("inside=site/12&" + before)).containsExactly("van/7", "van/8");
        assertThat(entities("inside=site/12&" + after)).containsExactly("van/8");
        assertThat(entities("alarmed=true&" + before)).containsExactly("site/14");
        assertThat(entities("alarmed=true&" + after)).isEmpty();
    }

    private List<String> entities(String query) throws Exception {
        return get("state?" + query).findValuesAsText("id");
    }

    private void awaitAnswer(String request, String... parts) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(get(request).toString()).contains(parts));
    }

    private JsonNode get(String request) throws Exception {
        HttpResponse<String> response = new Http(consolePort).get("/api/" + request);
        assertThat(response.statusCode()).as("%s: %s", request, response.body()).isEqualTo(200);
        return new ObjectMapper().readTree(response.body());
    }

    private Map<String, String> environment() {
        Map<String, String> environment = new HashMap<>(Map.of(
                "PATH",
                installation.resolve("bin") + ":" + System.getenv("PATH"),
                "HEREABOUTS_JAVA_OPTS",
                Launcher.JAVA_OPTIONS,
                "FEED_KEY",
                FeedServer.KEY));
        if (secured) {
            environment.putAll(Map.of("HEREABOUTS_MQTT_USERNAME", "ann", "HEREABOUTS_MQTT_PASSWORD", "secret"));
        }
        return environment;
    }

    private static String section(String heading) throws IOException {
        String page = Files.readString(ROOT.resolve("docs/guides/upgrading.md"));
        assertThat(page).contains("## " + heading);
        int start = page.indexOf("## " + heading);
        return page.substring(start, page.indexOf("\n##", start) + 1);
    }
}
