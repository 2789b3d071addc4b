package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static com.hivemq.client.mqtt.datatypes.MqttQos.EXACTLY_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.release.Release;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.world.writing.WorldTarget;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs this release together with {@link NextRelease}, which writes an additional field in every kind of record. The
 * processes of this release start first, and so have to learn the new schemas while they run. All are child processes,
 * so that this JVM learns nothing.
 */
@Timeout(value = 12, unit = TimeUnit.MINUTES)
class RollingUpgradeIT {

    private static final int PER_SECOND = 40;
    private static final long SESSION_SECONDS = 3_600;
    private static final String HERE = "POINT (13.4 52.5)";
    private static final String FAR = "POINT (13.0 52.0)";
    private static final String CIRCLE = "CIRCLE (13.4 52.5, 500)";

    private static final int NOTICES = 6;
    private static final int NEIGHBORHOODS = 16;

    /** These entities are in both partitions, so the tracker of each release gets some of them. */
    private static final List<String> FRIDGES =
            IntStream.range(0, 6).mapToObj(number -> "fridge/" + number).toList();

    @TempDir
    Path directory;

    private Cluster cluster;
    private Path next;
    private int notices;

    @BeforeEach
    void install() throws Exception {
        cluster = new Cluster(directory, 2);
        next = NextRelease.installIn(directory.resolve("next"));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldLoseNothingWhileTheNextReleaseJoinsAndLeaves() throws Exception {
        try (WorldTarget world = Wiring.of(cluster.settings()).worldTarget()) {
            for (PhysicalEntity entity : Cluster.CITY.entities()) {
                world.upsert(entity);
            }
            world.finish();
        }
        cluster.applyRules("alarms: {warm: {topic: 'fridges/#', raise: 'payload.celsius > 8'}}");
        ChildProcess older = start(Launcher.home(), "up", "edge.id=older", "data=" + directory.resolve("older"));
        int[] olderPort = {older.port("mqtt")};
        CityLoad load = cluster.add(
                new CityLoad(cluster, Cluster.CITY, CityClients.Weight.FULL, 11, olderPort, () -> drops(older)));
        MqttTestClient device = cluster.add(MqttTestClient.connected(olderPort[0], "device"));
        MqttTestClient watcher = cluster.add(MqttTestClient.connected(olderPort[0], "watcher"));
        watcher.subscribe("$hereabouts/events/warm/#", AT_LEAST_ONCE);
        watcher.subscribe("wills/#", AT_LEAST_ONCE);
        beginSession(olderPort[0], "roamer");
        LoadRun run = load.begin(PER_SECOND, load.connectPublishers(olderPort));
        List<String> queued = notify(device);

        ChildProcess newer = start(next, "up", "edge.id=newer", "data=" + directory.resolve("newer"));
        int newerPort = newer.port("mqtt");
        await().atMost(Duration.ofMinutes(2)).until(() -> metric(newer, "hereabouts_router_partitions") == 1);
        run.awaitDeliveries();
        assertThat(command(Launcher.home(), "doctor", "-p", olderPort[0]))
                .contains(Release.CURRENT + " runs up; " + NextRelease.NUMBER + " runs up; the data needs");
        assertThat(command(next, "world", "import", "../../docs/examples/sites.csv", "--category", "site"))
                .containsIgnoringCase("imported");
        subscribeToSites(watcher);
        assertResumes(newerPort, "roamer", queued);
        beginSession(newerPort, "stayer");
        try (MqttTestClient sender = MqttTestClient.connected(newerPort, "sender")) {
            queued = notify(sender);
            assertResumes(olderPort[0], "roamer", queued);
            for (String fridge : FRIDGES) {
                sender.publish("fridges/t", AT_LEAST_ONCE, "{\"celsius\": 9}", "entity", fridge, "location", HERE);
            }
            sender.blocking()
                    .publishWith()
                    .topic("kept")
                    .qos(AT_LEAST_ONCE)
                    .retain(true)
                    .payload(bytes("retained"))
                    .send();
            queued.addAll(notify(sender));
        }
        await().untilAsserted(
                        () -> assertThat(events(watcher)).containsOnly("raised").hasSize(FRIDGES.size()));
        leaveDelayedWill(newerPort);
        assertFieldEdgeReadsItsNewerUplink(newerPort, device);
        run.awaitDeliveries();

        newer.stop();
        queued.addAll(notify(device));
        run.awaitDeliveries();

        assertResumes(olderPort[0], "stayer", queued);
        assertResumes(olderPort[0], "roamer", queued.subList(NOTICES, queued.size()));
        for (String fridge : FRIDGES) {
            device.publish("fridges/t", AT_LEAST_ONCE, "{\"celsius\": 10}", "entity", fridge);
            device.publish("fridges/t", AT_LEAST_ONCE, "{\"celsius\": 2}", "entity", fridge);
        }
        for (int i = 0; i < NEIGHBORHOODS; i++) {
            device.publish("doors/" + i, AT_LEAST_ONCE, "door", "entity", "site/12");
        }
        watcher.subscribe("kept", AT_LEAST_ONCE);
        // A Clean Start ends the session, which makes its delayed will due.
        cluster.add(MqttTestClient.connected(olderPort[0], "testator"));
        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            assertThat(watcher.payloads()).contains("retained", "will");
            assertThat(watcher.payloads()).filteredOn("door"::equals).hasSize(NEIGHBORHOODS);
            assertThat(events(watcher)).filteredOn("cleared"::equals).hasSize(FRIDGES.size());
        });
        assertThat(events(watcher)).filteredOn("raised"::equals).hasSize(FRIDGES.size());
        LoadRun.Outcome outcome = run.finish(PER_SECOND);
        outcome.assertComplete();
        assertThat(outcome.inDoubt()).isZero();
        assertNothingIsUnreadable(older);
    }

    private void assertNothingIsUnreadable(ChildProcess older) throws Exception {
        assertThat(older.output()).doesNotContain("schema id");
        TopicReader.readAll(cluster.kafka, cluster.topics.deadLetters(), letter -> fail(letter.toString()));
        Set<Integer> written = new HashSet<>();
        try (TopicAdmin admin = new TopicAdmin(cluster.kafka, cluster.topics)) {
            for (TopicSpec topic : admin.installed()) {
                TopicReader.readAll(cluster.kafka, topic.name(), record -> {
                    if (record.value() != null && record.value().length > Framing.HEADER_BYTES) {
                        written.add(ByteBuffer.wrap(record.value()).getInt(1) - WiderSchemas.ID_OFFSET);
                    }
                });
            }
        }
        assertThat(written)
                .as("the kinds of record that the next release has written")
                .contains(
                        SchemaIds.PUBLICATION,
                        SchemaIds.INTEREST_REQUEST,
                        SchemaIds.OWNER,
                        SchemaIds.SLICE,
                        SchemaIds.FILTER_INTEREST,
                        SchemaIds.ENTITY,
                        SchemaIds.SESSION_CLAIM,
                        SchemaIds.SESSION_CURSOR,
                        SchemaIds.STORED_SUBSCRIPTION,
                        SchemaIds.WILL,
                        SchemaIds.EDGE_CHECKPOINT,
                        SchemaIds.EDGE_LEASE,
                        SchemaIds.ENTITY_STATE,
                        SchemaIds.TRACKED_ENTITY);
    }

    /** Subscribes to several neighborhoods of the imported sites, so that the resolver of each release gets some. */
    private static void subscribeToSites(MqttTestClient watcher) {
        for (int i = 0; i < NEIGHBORHOODS; i++) {
            String descriptor = "{\"stages\": [{\"categories\": [\"site\", \"unused" + i + "\"]}]}";
            watcher.subscribe("doors/" + i, AT_LEAST_ONCE, "neighborhood", descriptor);
        }
    }

    /** Leaves an offline session whose geofence makes routers read the location of each publication. */
    private static void beginSession(int port, String id) {
        try (MqttTestClient client = MqttTestClient.create(port, id).startSession(SESSION_SECONDS)) {
            client.subscribe("notices", EXACTLY_ONCE, "geofence", CIRCLE);
            client.disconnect();
        }
    }

    /** Publishes notices within the geofence and outside it, and returns the payloads of those within. */
    private List<String> notify(MqttTestClient publisher) {
        List<String> payloads = new ArrayList<>();
        for (int i = 0; i < NOTICES; i++) {
            String payload = "notice " + notices++;
            publisher.publish("notices", EXACTLY_ONCE, "far", "entity", "sign/" + i, "location", FAR);
            publisher.publish("notices", EXACTLY_ONCE, payload, "entity", "sign/" + i, "location", HERE);
            payloads.add(payload);
        }
        return payloads;
    }

    private static void assertResumes(int port, String id, List<String> queued) {
        try (MqttTestClient client = MqttTestClient.create(port, id)) {
            assertThat(client.resumeSession(SESSION_SECONDS)).isTrue();
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(client.payloads()).containsExactlyInAnyOrderElementsOf(queued));
            client.disconnect();
        }
    }

    private static void leaveDelayedWill(int port) {
        try (MqttTestClient client = MqttTestClient.create(port, "testator")) {
            client.startSessionWithDelayedWill(SESSION_SECONDS, "wills/testator", "will");
            client.disconnectWithWill();
        }
    }

    /** A field edge is upgraded last, and has no Kafka in which it could look up a schema. */
    private void assertFieldEdgeReadsItsNewerUplink(int uplinkPort, MqttTestClient device) throws Exception {
        ChildProcess field = fieldEdge(Launcher.home(), uplinkPort);
        try (MqttTestClient driver = MqttTestClient.connected(field.port("mqtt"), "driver")) {
            await().until(() ->
                    new Http(field.port("http")).get("/field").body().contains("\"connected\":true"));
            driver.subscribe("orders", AT_LEAST_ONCE);
            device.publish("orders", AT_LEAST_ONCE, "first");
            device.publish("orders", AT_LEAST_ONCE, "second");
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(driver.payloads()).containsExactly("first", "second"));
        }
        field.stop();
    }

    @Test
    void shouldOpenAJournalThatTheNextReleaseHasWritten() throws Exception {
        ChildProcess newer = fieldEdge(next, Ports.free());
        beginSession(newer.port("mqtt"), "driver");
        List<String> queued;
        try (MqttTestClient device = MqttTestClient.connected(newer.port("mqtt"), "device")) {
            queued = notify(device);
        }
        newer.stop();

        assertResumes(fieldEdge(Launcher.home(), Ports.free()).port("mqtt"), "driver", queued);
    }

    private ChildProcess fieldEdge(Path home, int uplinkPort) {
        return cluster.add(Launcher.command(home, "edge")
                .heap(256)
                .settings(Map.of(
                        "edge.mode",
                        "field",
                        "data",
                        directory.resolve("field"),
                        "field.uplink",
                        "mqtt://127.0.0.1:" + uplinkPort,
                        "mqtt.port",
                        0,
                        "http.port",
                        0))
                .start());
    }

    private ChildProcess start(Path home, String command, String... settings) {
        return cluster.add(Launcher.command(home, command)
                .heap(512)
                .settings(cluster.settingsByKey(settings))
                .start());
    }

    private String command(Path home, String command, Object... arguments) throws InterruptedException {
        ChildProcess process = cluster.add(Launcher.command(home, command, arguments)
                .settings(cluster.settingsByKey())
                .start());
        process.awaitExit(Duration.ofMinutes(2));
        return process.output();
    }

    /** Returns the last level of the topic name of each alarm event, without the duplicates that a handover allows. */
    private static List<String> events(MqttTestClient watcher) {
        return watcher.received().stream()
                .filter(event -> event.getTopic().toString().startsWith("$hereabouts/events/"))
                .map(event -> List.of(event.getTopic().getLevels().getLast(), MqttPackets.payload(event)))
                .distinct()
                .map(List::getFirst)
                .toList();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static double metric(ChildProcess process, String name) throws Exception {
        return new Http(process.port("http")).metrics().getOrDefault(name, 0.0);
    }

    private static Map<String, Long> drops(ChildProcess edge) throws Exception {
        Map<String, Long> drops = new HashMap<>();
        new Http(edge.port("http")).metrics().forEach((name, count) -> {
            if (count > 0 && name.startsWith("hereabouts_edge_dropped_total") && !name.contains("qos=\"0\"")) {
                drops.put(name, count.longValue());
            }
        });
        return drops;
    }
}
