package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.transit.realtime.GtfsRealtime;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.system.FeedServer.Fault;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.data.StationStatus;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code hereabouts source URL} in a process of its own against a real HTTP server. */
@SuppressWarnings("NullAway.Init")
class FeedSourceIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    Path directory;

    /** The latest state of each entity, and the last result of the aggregate for each place. */
    private final Map<String, EntityState> states = new ConcurrentHashMap<>();

    private final Map<String, JsonNode> results = new ConcurrentHashMap<>();
    private final TrackerEvents events = new TrackerEvents();
    private final List<ChildProcess> sources = new ArrayList<>();
    private Cluster cluster;
    private FeedServer server;
    private EmbeddedStack stack;

    @BeforeEach
    void createTopics() throws Exception {
        cluster = new Cluster(directory, 2);
        server = cluster.add(new FeedServer());
    }

    @AfterEach
    void stop() {
        cluster.close();
        assertThat(sources).allSatisfy(source -> assertThat(source.output()).doesNotContain(FeedServer.KEY));
    }

    @Test
    void shouldShowEachAnswerAndPublishOnlyChangesThroughFaultsAndAKill() throws Exception {
        Map<String, Location> stations = new HashMap<>();
        IntStream.range(0, 20).forEach(i -> stations.put("station/" + i, new Location(10.645 + 0.01 * i, 59.9)));

        followThroughFaultsAndKills(stations, StationStatus.generate(7, stations.size(), 12), 1, 10);
    }

    @Test
    @Tag("real-data")
    void shouldShowEachOfOslosAnswersAndPublishOnlyChangesThroughFaultsAndKills() throws Exception {
        Map<String, Location> stations = new HashMap<>();
        Files.readAllLines(PublishedData.require("feeds").resolve("feeds/oslo-station-information.csv")).stream()
                .skip(1)
                .map(line -> line.split(",", -1))
                .forEach(row -> stations.put(
                        "station/" + row[0],
                        new Location(
                                Double.parseDouble(row[row.length - 2]), Double.parseDouble(row[row.length - 3]))));

        followThroughFaultsAndKills(stations, StationStatus.ofOslo(), 8, 30);

        assertThat(total("changed")).isEqualTo(6_194);
    }

    /**
     * Serves one answer after the other, and compares the state and the aggregates with each.
     *
     * @param faultEvery the number of answers after which a poll fails, until each kind of fault has occurred
     * @param killEvery the number of answers after which the source is killed
     */
    private void followThroughFaultsAndKills(
            Map<String, Location> stations, List<String> answers, int faultEvery, int killEvery) throws Exception {
        List<PhysicalEntity> world = new ArrayList<>(List.of(
                place("area/west", "POLYGON ((10 59, 10.74 59, 10.74 61, 10 61, 10 59))"),
                place("area/east", "POLYGON ((10.74 59, 11 59, 11 61, 10.74 61, 10.74 59))")));
        Map<String, String> areas = new HashMap<>();
        stations.forEach((id, location) -> {
            world.add(place(id, location.toString()));
            areas.put(id, location.lon() < 10.74 ? "area/west" : "area/east");
        });
        start("""
                aggregates:
                  bikes:
                    for: {stages: [{categories: [area]}]}
                    members: {stages: [{references: ['{id}'], categories: [station]}]}
                    fields: {bikes: {sum: payload.bikes}}
                    every: 1
                """, world);
        List<Mqtt5Publish> published = Collections.synchronizedList(new ArrayList<>());
        cluster.add(MqttTestClient.connected(stack.mqttPort(), "counter", published::add))
                .subscribe("readings/#", AT_LEAST_ONCE);
        Iterator<Fault> faults = List.of(Fault.values()).iterator();
        Map<String, String> previous = new HashMap<>();
        int changes = 0;
        ChildProcess source = null;
        for (int poll = 0; poll < answers.size(); poll++) {
            ObjectNode answer = (ObjectNode) JSON.readTree(answers.get(poll));
            long updated = Instant.now().getEpochSecond() - 100;
            server.serve(JSON.writeValueAsBytes(answer.put("ttl", 0).put("last_updated", updated)));
            if (source == null) {
                source = source().awaitReady();
            }
            server.awaitPoll();
            if ((poll + 1) % killEvery == 0) {
                source.kill();
                source = null;
            } else if (poll % faultEvery == 0 && faults.hasNext()) {
                server.fail(faults.next());
                server.awaitPoll();
            }
            Map<String, String> counts = new HashMap<>();
            Map<String, Integer> sums = new HashMap<>();
            for (JsonNode station : answer.at("/data/stations")) {
                String id = "station/" + station.get("station_id").asText();
                counts.put(id, station.get("num_bikes_available") + " " + station.get("num_docks_available"));
                String values = counts.get(id) + station.path("is_renting") + station.path("is_returning");
                changes += values.equals(previous.put(id, values)) ? 0 : 1;
                if (areas.containsKey(id)) {
                    sums.merge(areas.get(id), station.get("num_bikes_available").asInt(), Integer::sum);
                }
            }
            eventually(() -> {
                assertThat(values("station/", station -> station.get("bikes") + " " + station.get("docks")))
                        .isEqualTo(counts);
                assertThat(resultsOf("bikes")).isEqualTo(sums);
            });
        }

        assertThat(server.notModified).hasPositiveValue();
        assertThat(faults).isExhausted();
        assertThat(List.of(total("changed"), total("removed"), total("bad"))).containsExactly(changes, 0, 0);
        eventually(() -> assertThat(published).hasSize(total("changed")));
    }

    @Test
    void shouldKeepUnchangedItemsFreshWithoutSendingThemAgainAndRemoveLostFields() throws Exception {
        start("""
                collections: {town: {geofences: {stages: [{categories: [town]}]}, detect: cross}}
                aggregates: {roads: {collection: town, topic: 'roads/#', max-age: 12, every: 0}}
                alarms:
                  closed: {topic: 'roads/#', raise: payload.closed}
                  few: {topic: '$hereabouts/aggregates/#', raise: payload.reporting < payload.members}
                silence: {quiet: {topic: 'roads/#', after: 12}}
                """, List.of(place("town/1", "POLYGON ((8 49, 9 49, 9 50, 8 50, 8 49))")));
        MqttTestClient driver = cluster.add(MqttTestClient.connected(stack.mqttPort(), "driver"));
        driver.subscribe("roads/+", AT_LEAST_ONCE);
        Path mapping = Files.writeString(
                directory.resolve("roads.yaml"),
                "{each: /roads, to: 'roads/{item.id}', entity: 'road/{item.id}', time: payload.updated,"
                        + " location: {lon: item.x, lat: item.y}}");
        String roads = "{\"updated\": " + (Instant.now().getEpochSecond() - 60)
                + ", \"roads\": [{\"id\":1,\"x\":8.6,\"y\":49.4%s}, {\"id\":2,\"x\":8.7,\"y\":49.4}]}";
        server.serve(roads.formatted(",\"closed\":true").getBytes(UTF_8));
        source("test", "--mapping", mapping).awaitReady();
        events.awaitAtLeast(1);

        server.serve(roads.formatted("").getBytes(UTF_8));
        events.awaitAtLeast(2);
        MqttTestClient warden = cluster.add(MqttTestClient.connected(stack.mqttPort(), "warden"));
        warden.subscribe("roads/+", AT_LEAST_ONCE, "geofence", "CIRCLE (8.7 49.4, 100)", "detect", "enter");
        // When this sensor has become silent, items without a refresh would be silent too.
        driver.publish("roads/3/sensor", AT_LEAST_ONCE, "{}", "entity", "sensor/3");
        events.awaitAtLeast(3);

        assertThat(events.byEntity(event ->
                        event.get("event").asText() + event.path("reason").asText()))
                .isEqualTo(Map.of("road/1", List.of("raised", "clearedno-value"), "sensor/3", List.of("silent")));
        assertThat(resultsOf("reporting")).containsEntry("town/1", 2);
        assertThat(values("road/1", JsonNode::toString)).containsValue("{\"id\":1,\"x\":8.6,\"y\":49.4}");
        assertThat(driver.payloads()).hasSize(3).last(STRING).endsWith("\"closed\":null}");
        assertThat(driver.received())
                .noneMatch(each -> each.getUserProperties().toString().contains("$hereabouts"));
        assertThat(warden.payloads()).singleElement(STRING).startsWith("{\"id\":2");

        MqttTestClient inspector = cluster.add(MqttTestClient.connected(stack.mqttPort(), "inspector"));
        inspector.subscribe("roads/+", AT_LEAST_ONCE, "geofence", "CIRCLE (8.65 49.4, 9000)", "detect", "enter,exit");
        driver.publish("notes/2", AT_LEAST_ONCE, "{\"icy\":true}", "entity", "road/2");
        eventually(() -> assertThat(inspector.received()).hasSize(2));
        server.serve("{\"roads\": []}".getBytes(UTF_8));

        eventually(() -> {
            assertThat(values("road/", JsonNode::toString)).isEqualTo(Map.of("road/2", "{\"icy\":true}"));
            assertThat(inspector.payloads())
                    .filteredOn(each -> each.contains("removed"))
                    .as("the exits, because only the feed has given positions")
                    .hasSize(2);
        });
    }

    @Test
    void shouldReportTheExitOfARemovedItemWithoutATracker() throws Exception {
        int port = cluster.startStack(List.of()).mqttPort();
        MqttTestClient warden = cluster.add(MqttTestClient.connected(port, "warden"));
        warden.subscribe("readings/#", AT_LEAST_ONCE, "geofence", "CIRCLE (8.6 49.4, 100)", "detect", "exit");
        server.serve(scooters("a", 2));
        source().awaitReady();

        server.serve(scooters("a", 1));

        eventually(() ->
                assertThat(warden.payloads()).singleElement(STRING).contains("\"entity\":\"bike/a1\"", "removed"));
    }

    @Test
    @Tag("real-data")
    void shouldCountOnlyThoseOfMississaugasBusesThatStillHaveASpeed() throws Exception {
        Path feeds = PublishedData.require("feeds").resolve("feeds");
        start("""
                collections: {town: {geofences: {stages: [{categories: [town]}]}}}
                aggregates: {moving: {collection: town, filter: payload.speed > 0, max-age: 999999999, every: 0}}
                """, List.of(place("town/1", "POLYGON ((-81 43, -79 43, -79 44, -81 44, -81 43))")));
        server.serve(Files.readAllBytes(feeds.resolve("mississauga-vehicles-1.pb")));
        source().awaitReady();

        server.serve(Files.readAllBytes(feeds.resolve("mississauga-vehicles-2.pb")));
        server.awaitPoll();

        eventually(() -> {
            assertThat(values("bus/", bus -> bus.path("speed").asText()).values())
                    .hasSize(125)
                    .filteredOn(speed -> !speed.isEmpty())
                    .hasSize(62);
            assertThat(resultsOf("reporting")).containsEntry("town/1", 62);
        });
    }

    @Test
    void shouldLeaveNoGhostWhenItIsKilledInTheMiddleOfAPoll() throws Exception {
        start("""
                collections: {town: {geofences: {stages: [{categories: [town]}]}, topic: 'readings/#'}}
                aggregates: {bikes: {collection: town, every: 1}}
                alarms: {empty: {topic: 'readings/#', raise: payload.range < 10}}
                """, List.of(place("town/1", "POLYGON ((8 49, 9 49, 9 50, 8 50, 8 49))")));
        MqttTestClient rider = cluster.add(MqttTestClient.connected(stack.mqttPort(), "rider"));
        rider.subscribe(
                "readings/bike/a0",
                AT_LEAST_ONCE,
                "geofence",
                "CIRCLE (8.6 49.4, 100)",
                "content-filter",
                "payload.range < 10");
        rider.subscribe("readings/bike/a1", AT_LEAST_ONCE, "content-filter", "payload.range < 0");
        rider.subscribe("readings/bike/b0", AT_LEAST_ONCE);
        MqttTestClient warden = cluster.add(MqttTestClient.connected(stack.mqttPort(), "warden"));
        warden.subscribe(
                "readings/bike/a1", AT_LEAST_ONCE, "geofence", "CIRCLE (8.6 49.4, 100)", "detect", "enter,exit");
        server.serve(scooters("a", 2));
        ChildProcess first = source().awaitReady();
        eventually(() -> assertThat(resultsOf("reporting")).containsEntry("town/1", 2));

        server.serve(scooters("b", 15_000));
        await().pollInterval(Duration.ofMillis(2))
                .atMost(TIMEOUT)
                .until(() -> rider.received().size() >= 3);
        first.kill();
        server.fail(Fault.NO_LIST);
        ChildProcess second = source();
        server.awaitPoll();
        server.serve(scooters("c", 3));
        second.awaitReady();

        Set<String> listed = Set.of("bike/c0", "bike/c1", "bike/c2");
        eventually(() -> {
            assertThat(values("bike/", JsonNode::toString).keySet()).isEqualTo(listed);
            assertThat(resultsOf("reporting")).containsEntry("town/1", 3);
            assertThat(retainedEntities()).isEqualTo(listed);
            assertThat(events.byEntity(event -> event.get("event").asText()
                                    + event.path("reason").asText())
                            .get("bike/a0"))
                    .containsExactly("enter", "raised", "clearedremoved", "exitremoved");
            assertThat(warden.received())
                    .map(each -> MqttPackets.propertyValue(each, "detect").split(" ", 2)[0])
                    .containsExactly("enter", "exit");
        });
        assertThat(warden.payloads().get(1)).contains("\"entity\":\"bike/a1\"", "\"reason\":\"removed\"");
        assertThat(rider.payloads().subList(0, 2))
                .as("a0 and its removal")
                .map(String::isEmpty)
                .containsExactly(false, true);
        assertThat(rider.received())
                .noneMatch(each -> each.getTopic().toString().endsWith("/a1"));
        assertThat(CompactedView.of(cluster.kafka, cluster.topics.feeds()))
                .as("three items and the owner record")
                .hasSize(4);

        second.kill();
        ChildProcess removal = source("test", "--remove");

        assertThat(removal.awaitExit(TIMEOUT)).isZero();
        assertThat(removal.output()).contains("removed 3 items of the source test");
        assertThat(CompactedView.of(cluster.kafka, cluster.topics.feeds())).isEmpty();
        eventually(() -> {
            assertThat(values("bike/", JsonNode::toString)).isEmpty();
            assertThat(retainedEntities()).isEmpty();
        });
    }

    @Test
    void shouldRemoveAnItemOnlyAfterWholeAnswers() throws Exception {
        server.servePages(vehiclePositions("a", "b"), vehiclePositions("c"));
        ChildProcess source = source().awaitReady();
        assertThat(source.output()).contains("listed 3, changed 3, removed 0, bad 0, without position 0");

        byte[] page = vehiclePositions("a");
        server.servePages(number -> "?page=" + (number + 1), number -> page);
        eventually(() -> assertThat(source.output()).contains("after page 1000, the answer has still not ended"));
        Http http = new Http(source.port("http"));
        server.servePages(number -> "?page=1", number -> page);
        eventually(() -> assertThat(http.get("/health/ready").body()).contains("which is a loop"));
        server.servePages(number -> "//localhost/?key=" + FeedServer.KEY, number -> page);
        eventually(() -> assertThat(http.get("/health/ready").body())
                .contains("leads to another host")
                .doesNotContain(FeedServer.KEY));
        assertThat(total("removed")).isZero();

        server.servePages(page, vehiclePositions("b"));
        eventually(() -> assertThat(total("removed")).isOne());
        // This answer has only its header. The poll that confirms it gets the status 304.
        server.serve(vehiclePositions());

        eventually(() -> assertThat(source.output())
                .containsSubsequence(
                        "listed 2, changed 0, removed 0, bad 0, without position 0, missing but kept 1",
                        "listed 2, changed 0, removed 1",
                        "listed 0, changed 0, removed 0, bad 0, without position 0, missing but kept 2",
                        "listed 0, changed 0, removed 2"));
    }

    @Test
    @Tag("slow")
    void shouldWarnOnceOfAnIncompleteAnswerAndOfAStationThatTheWorldModelLacks() throws Exception {
        cluster.startStack(List.of(place("station/1", "POINT (8 49)"), place("station/2", "POINT (8 50)")));
        server.serve(stations(3, 1, 2, 3));
        ChildProcess source = source().awaitReady();
        eventually(() -> assertThat(source.output()).contains("in no aggregate of a place: station/3."));

        server.serve(stations(4, 1, 3, 4));
        server.awaitPoll();

        eventually(() -> assertThat(source.output())
                .containsOnlyOnce("station/4.")
                .containsOnlyOnce("in no aggregate of a place: station/3")
                .containsOnlyOnce("so the source removes nothing: it has 3 of 4 items")
                .contains("without position 3, missing but kept 1; the answer is incomplete"));
        assertThat(total("removed")).isZero();
    }

    private static byte[] stations(int matched, int... ids) {
        return IntStream.of(ids)
                .mapToObj(id -> "{\"station_id\": \"" + id + "\", \"num_bikes_available\": 1}")
                .collect(Collectors.joining(
                        ",",
                        "{\"numberMatched\": " + matched + ", \"numberReturned\": " + ids.length
                                + ", \"data\": {\"stations\": [",
                        "]}}"))
                .getBytes(UTF_8);
    }

    @Test
    void shouldWarnEverybodyNearAnAreaWithTheMappingOfTheGuide() throws Exception {
        try (WarningFeed feed = WarningFeed.generated()) {
            warnAsPostgisExpects(feed, 6);
        }
    }

    @Test
    @Tag("real-data")
    void shouldWarnEverybodyNearTheFiresOfNewSouthWales() throws Exception {
        try (WarningFeed feed = WarningFeed.published("nsw-fires-2020-02-14")) {
            warnAsPostgisExpects(feed, 4);
        }
    }

    /** At each of some random points, one client waits for the warnings, one subscribes later, and one drives there. */
    private void warnAsPostgisExpects(WarningFeed feed, int pointsPerFeature) throws Exception {
        Random random = new Random(11);
        List<Location> points = IntStream.range(0, feed.size())
                .mapToObj(feature -> feed.pointsAround(feature, 12_000, pointsPerFeature, random))
                .flatMap(List::stream)
                .toList();
        Map<Location, List<String>> due = new LinkedHashMap<>();
        points.forEach(point -> due.put(point, new ArrayList<>()));
        for (int feature = 0; feature < feed.size(); feature++) {
            String topic = "warnings/"
                    + feed.json.at("/features/" + feature + "/properties/guid").asText();
            Iterator<Location> each = points.iterator();
            for (double metres : feed.distances(feature, /* withLines= */ true, points)) {
                // A point within the tolerance may or may not be told, so it is left out.
                due.computeIfPresent(each.next(), (point, topics) -> {
                    topics.addAll(metres <= 5_000 ? List.of(topic) : List.of());
                    return metres > 5_000 && metres <= 5_105 ? null : topics;
                });
            }
        }
        assertThat(due.values()).anyMatch(List::isEmpty).anyMatch(topics -> topics.size() > 1);
        int port = cluster.startStack(List.of()).mqttPort();
        Map<MqttTestClient, List<String>> expected = new HashMap<>();
        due.forEach((point, topics) -> expected.put(resident(port, "early " + point, point), topics));
        Matcher example = Pattern.compile("```yaml\n([^`]*geofence:[^`]*)```")
                .matcher(Files.readString(Path.of("../../docs/guides/feeds.md")));
        assertThat(example.find()).isTrue();
        server.serve(JSON.writeValueAsBytes(feed.json));

        ChildProcess source = source(
                        "test", "--mapping", Files.writeString(directory.resolve("warnings.yaml"), example.group(1)))
                .awaitReady();

        ThrowingRunnable isEverybodyTold = () -> expected.forEach((client, topics) -> assertThat(client.received())
                .map(each -> each.getTopic().toString())
                .containsExactlyInAnyOrderElementsOf(topics));
        eventually(isEverybodyTold);
        due.forEach((point, topics) -> expected.put(resident(port, "late " + point, point), topics));
        eventually(isEverybodyTold);
        Location elsewhere = new Location(1, 1);
        MqttTestClient driver = resident(port, "driver", elsewhere);
        List<String> onTheWay = new ArrayList<>();
        expected.put(driver, onTheWay);
        due.forEach((point, topics) -> {
            onTheWay.addAll(topics);
            driver.publish("hereabouts/location", AT_LEAST_ONCE, point.toString());
            await().pollInterval(Duration.ofMillis(2))
                    .atMost(TIMEOUT)
                    .until(() -> driver.received().size() >= onTheWay.size());
            driver.publish("hereabouts/location", AT_LEAST_ONCE, elsewhere.toString());
        });
        eventually(isEverybodyTold);
        assertThat(total("changed")).isEqualTo(feed.size());
        assertThat(source.output()).doesNotContain("geofence:");
    }

    @Test
    void shouldEndAWarningForThoseWhomItsAreaHasLeft() throws Exception {
        int port = cluster.startStack(List.of()).mqttPort();
        MqttTestClient west = resident(port, "west", new Location(8.1, 49.5));
        MqttTestClient east = resident(port, "east", new Location(8.9, 49.5));
        Path mapping = Files.writeString(
                directory.resolve("floods.yaml"),
                "{each: payload, to: warnings/flood, entity: flood/1, fields: {level: item.level},"
                        + " geofence: {geometry: item.area, distance: 5000}}");
        String floods =
                "[{\"level\": %d, \"area\": {\"type\": \"LineString\", \"coordinates\": [[%s, 49.5], [9, 49.5]]}}]";
        server.serve(floods.formatted(2, 8).getBytes(UTF_8));
        source("test", "--mapping", mapping).awaitReady();

        server.serve(floods.formatted(1, 8.5).getBytes(UTF_8));
        eventually(() -> assertThat(east.payloads()).hasSize(2));
        MqttTestClient late = resident(port, "late", new Location(8.9, 49.5));
        eventually(() -> assertThat(late.payloads()).containsExactly("{\"level\":1}"));
        server.serve("[]".getBytes(UTF_8));

        eventually(() -> assertThat(east.payloads()).containsExactly("{\"level\":2}", "{\"level\":1}", ""));
        assertThat(west.payloads()).containsExactly("{\"level\":2}", "");
    }

    private MqttTestClient resident(int port, String id, Location at) {
        MqttTestClient client = cluster.add(MqttTestClient.connected(port, id));
        client.publish("hereabouts/location", AT_LEAST_ONCE, at.toString());
        client.subscribe("warnings/#", AT_LEAST_ONCE);
        return client;
    }

    @Test
    @Tag("slow")
    void shouldSayOnceThatTheMappingTurnsAreasIntoPoints() throws Exception {
        String feed = """
                {"type": "FeatureCollection", "features": [{"type": "Feature", "id": 1, "properties": {"level": %d},
                  "geometry": {"type": "Polygon", "coordinates": [[[1, 1], [2, 1], [2, 2], [1, 1]]]}}]}""";
        server.serve(feed.formatted(1).getBytes(UTF_8));
        ChildProcess source = source().awaitReady();

        server.serve(feed.formatted(2).getBytes(UTF_8));

        eventually(() -> assertThat(total("changed")).isEqualTo(2));
        assertThat(source.output()).containsOnlyOnce("geofence: {geometry: item.geometry, distance: 5000}");
    }

    @Test
    @Tag("slow")
    void shouldCountTheItemsThatHaveExpired() throws Exception {
        Path mapping = Files.writeString(
                directory.resolve("works.yaml"),
                "{each: payload, to: 'works/{item.id}', entity: 'works/{item.id}', expires: item.end}");
        server.serve("[{\"id\": 1, \"end\": 1700000000}, {\"id\": 2, \"end\": 4000000000}]".getBytes(UTF_8));

        assertThat(source("test", "--mapping", mapping).awaitReady().output())
                .contains("listed 2, changed 1, removed 0, bad 0, without position 2, expired 1");
    }

    @Test
    void shouldReportAnOutageAndKeepItsKeyToItself() throws Exception {
        server.serve(scooters("a", 2));
        ChildProcess source = source().awaitReady();
        Http http = new Http(source.port("http"));

        server.fail(Fault.HTML);
        eventually(() -> assertThat(source.output()).containsPattern("Lost the feed at http://.*an HTML page"));
        assertThat(http.get("/health/ready").body()).contains("an HTML page").doesNotContain(FeedServer.KEY);
        assertThat(List.of(http.status("/health/ready"), http.status("/health/live")))
                .containsExactly(503, 200);
        assertThat(http.metrics()).containsEntry("hereabouts_source_feed_up", 0.0);
        server.fail(Fault.SERVER_ERROR);
        eventually(() -> assertThat(source.output()).containsPattern("now fails for another reason: .*500"));
        server.serve(scooters("a", 1));

        eventually(
                () -> assertThat(source.output()).contains("is back after", "listed 1, changed 0, removed 1, bad 0"));
        assertThat(http.status("/health/ready")).isEqualTo(200);
        assertThat(http.get("/metrics").body()).doesNotContain(FeedServer.KEY);
        assertThat(ProcessHandle.current()
                        .descendants()
                        .map(process -> process.info().commandLine().orElse("")))
                .noneMatch(line -> line.contains(FeedServer.KEY));
    }

    @Test
    @Tag("slow")
    void shouldReportAFrozenServerWhoseVehiclesHaveTimesOfTheirOwn() throws Exception {
        GtfsRealtime.FeedMessage.Builder frozen = GtfsRealtime.FeedMessage.parseFrom(vehiclePositions("a")).toBuilder();
        frozen.getHeaderBuilder().setTimestamp(Instant.now().getEpochSecond() - 7_200);
        server.serve(frozen.build().toByteArray());
        ChildProcess source = source().awaitReady();
        Http http = new Http(source.port("http"));

        assertThat(http.metrics()).containsEntry("hereabouts_source_feed_up", 0.0);
        eventually(() -> assertThat(source.output()).containsOnlyOnce("seems frozen"));

        server.serve(vehiclePositions("a"));
        eventually(() -> assertThat(http.metrics()).containsEntry("hereabouts_source_feed_up", 1.0));
    }

    @Test
    void shouldStopForAnotherSourceWithItsIdAndRefuseOneWithItsItems() throws Exception {
        server.serve(scooters("a", 2));
        ChildProcess first = source().awaitReady();

        ChildProcess second = source().awaitReady();

        assertThat(first.awaitExit(TIMEOUT)).isEqualTo(1);
        assertThat(first.output()).contains("another source with the id test has taken over");
        assertThat(second.output()).contains("listed 2, changed 0, removed 0");
        assertThat(second.terminate(TIMEOUT)).isIn(0, ChildProcess.SIGTERM_EXIT_CODE);
        assertThat(second.output()).doesNotContain("Exception", "has published");

        ChildProcess other = source("other");
        assertThat(other.awaitExit(TIMEOUT)).isEqualTo(1);
        assertThat(other.output()).contains("the source test has published bike/a");
        assertThat(CompactedView.of(cluster.kafka, cluster.topics.feeds()).keySet())
                .noneMatch(key -> key.startsWith("other"));
    }

    @Test
    @Tag("slow")
    void shouldPublishNothingIfNoReadyRuleFits() throws Exception {
        server.fail(Fault.NO_LIST);

        ChildProcess source = source();

        assertThat(source.awaitExit(TIMEOUT)).isEqualTo(1);
        assertThat(source.output()).contains("no ready rule fits", "--mapping").doesNotContain("protobuf");
        assertThat(TopicValues.of(cluster.kafka, cluster.topics.publications())).isEmpty();
    }

    @Test
    @Tag("slow")
    void shouldNotRetainMoreOnAnEdgeThanItsLimitAllows() throws Exception {
        cluster.startStack(List.of(), "edge.retained-bytes=100000");
        server.serve(scooters("a", 1_000));

        source().awaitReady();

        eventually(() -> assertThat(cluster.count("hereabouts.edge.ignored", "reason", "retained_full")
                        + cluster.meters.get("hereabouts.edge.retained").gauge().value())
                .isEqualTo(1_000));
        assertThat(cluster.meters.get("hereabouts.edge.retained.bytes").gauge().value())
                .isBetween(70_000.0, 75_000.0);
    }

    @Test
    @Tag("real-data")
    void shouldGiveAustinsBusesTheSameVisitsAsTheirReplay() throws Exception {
        Path austin = PublishedData.require("tracks/austin").resolve("tracks/austin");
        start(
                "collections: {districts: {geofences: {stages: [{categories: [district]}]}}}",
                Austin.districts(austin.resolve("council-districts.geojson.gz")));
        List<String[]> positions = Austin.positions(austin);
        Map<String, String[]> fleet = new TreeMap<>();
        Set<String> unseen = new HashSet<>();
        server.serve(vehiclePositions(fleet.values()));
        source().awaitReady();
        for (String[] row : positions) {
            // A feed has only the last fix of each bus, so it is polled before a bus reports again.
            if (!unseen.add(row[0])) {
                server.serve(vehiclePositions(fleet.values()));
                server.awaitPoll();
                unseen.retainAll(Set.of(row[0]));
            }
            fleet.put(row[0], row);
        }
        server.serve(vehiclePositions(fleet.values()));
        server.awaitPoll();
        Austin.replay(positions, 1, cluster.kafka, cluster.topics, directory).join();

        eventually(() -> {
            Map<Boolean, List<String>> visits = events.all().stream()
                    .collect(Collectors.partitioningBy(
                            event -> event.has("replayed"),
                            Collectors.mapping(
                                    event -> Stream.of("entity", "time", "event", "geofence", "since")
                                            .map(key -> event.path(key).asText())
                                            .collect(Collectors.joining(" ")),
                                    Collectors.toList())));
            assertThat(visits.get(false))
                    .hasSizeGreaterThan(1_000)
                    .containsExactlyInAnyOrderElementsOf(visits.get(true));
        });
    }

    private static byte[] vehiclePositions(String... ids) {
        return vehiclePositions(Stream.of(ids)
                .map(id -> new String[] {id, "2024-03-01T07:00:00Z", "", "", "", "49.4", "8.6"})
                .toList());
    }

    private static byte[] vehiclePositions(Collection<String[]> rows) {
        GtfsRealtime.FeedMessage.Builder feed = GtfsRealtime.FeedMessage.newBuilder();
        feed.getHeaderBuilder()
                .setGtfsRealtimeVersion("2.0")
                .setTimestamp(Instant.now().getEpochSecond());
        for (String[] row : rows) {
            var vehicle =
                    feed.addEntityBuilder().setId("e" + feed.getEntityCount()).getVehicleBuilder();
            vehicle.setTimestamp(OffsetDateTime.parse(row[1]).toEpochSecond())
                    .getVehicleBuilder()
                    .setId(row[0]);
            vehicle.getPositionBuilder().setLatitude(Float.parseFloat(row[5])).setLongitude(Float.parseFloat(row[6]));
        }
        return feed.build().toByteArray();
    }

    /** Returns vehicles in GBFS. The first has an empty battery. */
    private static byte[] scooters(String prefix, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> "{\"bike_id\": \"" + prefix + i
                        + "\", \"lon\": 8.6, \"lat\": 49.4, \"current_range_meters\": " + 100 * i + "}")
                .collect(Collectors.joining(
                        ",",
                        "{\"last_updated\": " + Instant.now().getEpochSecond() + ", \"data\": {\"bikes\": [",
                        "]}}"))
                .getBytes(UTF_8);
    }

    private static PhysicalEntity place(String id, String wkt) {
        Category category = Category.of(id.substring(0, id.indexOf('/')));
        return new PhysicalEntity(EntityId.of(id), GeometryCodec.readWkt(wkt), new TreeSet<>(Set.of(category)));
    }

    private void start(String rules, List<PhysicalEntity> world) throws Exception {
        cluster.applyRules(rules);
        stack = cluster.startServedStack(world).stack();
        cluster.add(MqttTestClient.connected(stack.mqttPort(), "events", events))
                .subscribe("$hereabouts/events/#", AT_LEAST_ONCE);
        cluster.add(MqttTestClient.connected(
                        stack.mqttPort(),
                        "results",
                        result -> results.put(
                                MqttPackets.propertyValue(result, "entity"), json(result.getPayloadAsBytes()))))
                .subscribe("$hereabouts/aggregates/#", AT_LEAST_ONCE);
        stack.startTracker(cluster.meters);
        TopicReader reader = TopicReader.open(cluster.kafka.committedConsumer("states"));
        cluster.add(TopicFollower.of(
                        reader.assign(cluster.topics.state()),
                        record -> states.compute(new String(record.key(), UTF_8), (id, old) -> state(record.value()))))
                .start();
    }

    private ChildProcess source() throws IOException {
        return source("test");
    }

    private ChildProcess source(String id, Object... options) throws IOException {
        Path headers = Files.writeString(directory.resolve("key.txt"), "X-Key: " + FeedServer.KEY + "\n");
        ChildProcess source = cluster.add(Launcher.command("source")
                .heap(256)
                .environment(Map.of(
                        "FEED_KEY", FeedServer.KEY,
                        "HEREABOUTS_KAFKA_BOOTSTRAP_SERVERS", cluster.kafka.bootstrapServers(),
                        "HEREABOUTS_TOPICS_PREFIX", cluster.topics.prefix(),
                        "HEREABOUTS_TOPICS_PARTITIONS", String.valueOf(cluster.topics.partitions())))
                .arguments(server.url(), "--id=" + id, "--every=50ms", "--header-file", headers)
                .arguments(options)
                .quiet()
                .start());
        sources.add(source);
        return source;
    }

    /** Adds up one of the counts that the sources have printed for each poll. */
    private int total(String count) {
        return sources.stream()
                .flatMap(source -> Pattern.compile(", " + count + " (\\d+)")
                        .matcher(source.output())
                        .results())
                .mapToInt(found -> Integer.parseInt(found.group(1)))
                .sum();
    }

    private Map<String, String> values(String prefix, Function<JsonNode, String> text) {
        Map<String, String> values = new HashMap<>();
        states.forEach((id, state) -> {
            if (id.startsWith(prefix)) {
                ByteBuffer payload = state.getPayloads().get(0).getPayload().duplicate();
                values.put(id, text.apply(json(UTF_8.decode(payload).toString().getBytes(UTF_8))));
            }
        });
        return values;
    }

    private Map<String, Integer> resultsOf(String field) {
        return results.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey,
                        result -> result.getValue().path(field).asInt()));
    }

    private Set<String> retainedEntities() {
        return CompactedView.of(cluster.kafka, cluster.topics.retained()).keySet().stream()
                .filter(key -> key.contains("readings/"))
                .map(key -> key.substring(key.indexOf('\0') + 1))
                .collect(Collectors.toSet());
    }

    private static @Nullable EntityState state(byte @Nullable [] value) {
        try {
            return value == null ? null : Framing.decode(value, EntityState.class);
        } catch (UndecodableException e) {
            throw new IllegalStateException(e);
        }
    }

    private static JsonNode json(byte[] bytes) {
        try {
            return JSON.readTree(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(TIMEOUT).untilAsserted(assertion);
    }
}
