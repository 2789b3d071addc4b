package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.net.URLEncoder.encode;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Lists;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.system.HistoryInput.Fix;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Publishes the track of each bus twice: as {@code clean/…} in order, and as {@code disturbed/…} with duplicates
 * and delayed stretches. Both must have the same history, also after a replay of the log over the live data.
 */
class DisturbedFleetIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String RANGE = "from=2017-03-20T00:00:00Z&to=2017-03-23T00:00:00Z";

    /** With a hysteresis, a fix at a border depends on the fixes before it, which may not have arrived yet. */
    private static final String RULES = """
            collections:
              exact: {geofences: {stages: [{categories: [district]}]}, hysteresis: 0, max-speed: off}
              tolerant: {geofences: {stages: [{categories: [district]}]}, max-speed: off}
            history: {buses: {topic: 'buses/#'}}
            """;

    private record Visit(String geofence, Instant entered, Instant left) {
        boolean includesStartOf(Visit other) {
            return geofence.equals(other.geofence) && !entered.isAfter(other.entered) && !left.isBefore(other.entered);
        }
    }

    @TempDir
    Path directory;

    private Cluster cluster;
    private MqttTestClient gateway;
    private ApiClient api;

    @AfterEach
    void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"sqlite", "postgis"})
    void shouldRecordTheSameHistoryDespiteDuplicatesAndDelays(String database) throws Exception {
        compare(HistoryInput.generated(), database);
    }

    @ParameterizedTest
    @ValueSource(strings = {"sqlite", "postgis"})
    @Tag("real-data")
    void shouldRecordTheSameHistoryForTheBusesOfAustin(String database) throws Exception {
        compare(HistoryInput.real(), database);
    }

    private void compare(HistoryInput input, String database) throws Exception {
        start(input, database);
        Random random = new Random(4);
        Map<String, List<Fix>> tracks = new TreeMap<>(input.tracks());
        tracks.forEach((bus, fixes) -> {
            publish("clean/" + bus, fixes, /* isReplayed= */ false);
            publish("disturbed/" + bus, disturb(fixes, random), /* isReplayed= */ false);
        });
        // The tracker sorts late fixes until no further one has arrived for some seconds.
        await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(5)).untilAsserted(() -> assertSameHistory(tracks));
        assertThat(api.allPages("events?" + RANGE, "events"))
                .anyMatch(event -> event.path("late").asBoolean());

        tracks.forEach((bus, fixes) -> publish("disturbed/" + bus, fixes, /* isReplayed= */ true));
        assertSameHistory(tracks);
    }

    private void start(HistoryInput input, String database) throws Exception {
        cluster = new Cluster(directory, 2);
        cluster.applyRules(RULES);
        List<String> settings = new ArrayList<>();
        if (database.equals("postgis")) {
            TestPostgis.Database postgis = TestPostgis.shared().newDatabase();
            settings.add("world.kind=postgis");
            settings.add("world.postgis.url=jdbc:postgresql://" + postgis.host() + ":" + postgis.port() + "/"
                    + postgis.name());
            settings.add("world.postgis.user=" + postgis.user());
            settings.add("world.postgis.password=" + postgis.password());
        }
        EmbeddedStack stack = cluster.startStack(input.world(), settings.toArray(String[]::new));
        // Late fixes wait for a timer, and the timers run only while an edge serves.
        stack.serve(cluster.add(OpsEndpoint.open(Settings.opsAddress(cluster.settings()), EmbeddedStack.health())));
        stack.startTracker(cluster.meters);
        api = new ApiClient(stack.startConsole(cluster.meters).url(), "Content-Type", "application/json");
        gateway = cluster.add(MqttTestClient.connected(stack.mqttPort(), "gateway"));
    }

    /** Delays stretches of up to 20 fixes by up to 10 further fixes, some newest first, and repeats a tenth of all. */
    private static List<Fix> disturb(List<Fix> fixes, Random random) {
        List<Fix> order = new ArrayList<>(fixes);
        for (int start = random.nextInt(20); start + 30 < order.size(); start += 30 + random.nextInt(20)) {
            int length = 1 + random.nextInt(20);
            if (random.nextInt(4) == 0) {
                Collections.reverse(order.subList(start, start + length));
            }
            Collections.rotate(order.subList(start, start + length + 1 + random.nextInt(10)), -length);
        }
        List<Fix> sent = new ArrayList<>();
        for (Fix fix : order) {
            sent.add(fix);
            if (random.nextInt(10) == 0) {
                sent.add(sent.get(Math.max(0, sent.size() - 1 - random.nextInt(30))));
            }
        }
        return sent;
    }

    private void publish(String entity, List<Fix> fixes, boolean isReplayed) {
        for (List<Fix> batch : Lists.partition(fixes, 500)) {
            List<CompletableFuture<?>> acknowledgments = new ArrayList<>();
            for (Fix fix : batch) {
                acknowledgments.add(gateway.publishAsync(MqttPackets.message(
                        fix.topic(),
                        AT_LEAST_ONCE,
                        "{\"speed\": " + fix.speed() + "}",
                        "entity",
                        entity,
                        "location",
                        "POINT (" + fix.lon() + " " + fix.lat() + ")",
                        "event-time",
                        fix.time().toString(),
                        "replayed",
                        String.valueOf(isReplayed))));
            }
            acknowledgments.forEach(CompletableFuture::join);
        }
    }

    private void assertSameHistory(Map<String, List<Fix>> tracks) throws Exception {
        awaitRecorded();
        int visits = 0;
        for (Map.Entry<String, List<Fix>> bus : tracks.entrySet()) {
            String clean = encode("clean/" + bus.getKey(), UTF_8);
            String disturbed = encode("disturbed/" + bus.getKey(), UTF_8);
            assertThat(api.allPages("history/track/" + disturbed + "?" + RANGE, "features"))
                    .hasSize((int) bus.getValue().stream().distinct().count())
                    .containsExactlyInAnyOrderElementsOf(
                            api.allPages("history/track/" + clean + "?" + RANGE, "features"));
            assertThat(series(disturbed)).isNotEmpty().isEqualTo(series(clean));
            List<Visit> exact = visits(clean, "exact");
            assertThat(visits(disturbed, "exact")).as(bus.getKey()).containsExactlyInAnyOrderElementsOf(exact);
            List<Visit> tolerant = visits(disturbed, "tolerant");
            assertThat(visits(clean, "tolerant"))
                    .as(bus.getKey())
                    .allMatch(visit -> tolerant.stream().anyMatch(each -> each.includesStartOf(visit)));
            visits += exact.size();
        }
        assertThat(visits).isGreaterThan(tracks.size());
    }

    private void awaitRecorded() throws Exception {
        try (Admin admin = Admin.create(cluster.kafka.base("test"))) {
            ConsumerGroups groups = new ConsumerGroups(admin);
            await().atMost(TIMEOUT).until(() -> groups.trackers(cluster.topics).lag() == 0);
        }
        Instant now = Instant.now();
        for (String path : List.of("history/track/none", "history/visits?entity=none")) {
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> Instant.parse(get(path).at("/recording/until").asText())
                            .isAfter(now));
        }
    }

    private List<String> series(String entity) throws Exception {
        return get("history/series?field=speed&step=3600&entity=" + entity + "&" + RANGE)
                .path("series")
                .valueStream()
                .map(step -> step.path("time") + " " + step.path("count") + " "
                        + step.path("mean").floatValue())
                .toList();
    }

    private List<Visit> visits(String entity, String collection) throws Exception {
        String query = "history/visits?entity=" + entity + "&collection=" + collection + "&" + RANGE;
        return api.allPages(query, "visits").stream()
                .map(visit -> new Visit(
                        visit.path("geofence").asText(),
                        Instant.parse(visit.path("entered").asText()),
                        visit.hasNonNull("left")
                                ? Instant.parse(visit.path("left").asText())
                                : Instant.MAX))
                .toList();
    }

    private JsonNode get(String path) throws Exception {
        return api.expect(200, "GET", path, "");
    }
}
