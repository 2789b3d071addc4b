package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.tracker.Tracker;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicData;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Publishes the positions of Austin's buses as live messages, and compares what moving entities cause with plain
 * arithmetic.
 *
 * <p>The fixes are published in the order of the data set, in steps. A step ends before the first fix whose outcome
 * could depend on another fix of the step, and the next step begins when all of its positions count. The outcome is
 * therefore the same as if the test had waited after every fix.
 */
class NearbyBusesIT {

    private static final double ENTER_METRES = 100;
    private static final double EXIT_METRES = ENTER_METRES + 20;
    private static final double AROUND_METRES = 500;
    private static final Duration MAX_AGE = Duration.ofHours(1);
    private static final String RULES =
            "collections: {near: {geofences: {moving: 'bus/*'}, distance: 100, topic: 'buses/#', max-speed: off}}";

    private record BusFix(String bus, double lat, double lon) {

        double metresTo(@Nullable BusFix other) {
            return other == null
                    ? Double.POSITIVE_INFINITY
                    : Geodesic.WGS84.Inverse(lat, lon, other.lat, other.lon).s12;
        }
    }

    private final TrackerEvents events = new TrackerEvents();

    /**
     * The time of all fixes. The tracker compares positions at the same time, so the times of arrival would make the
     * outcome depend on the speed of this test.
     */
    private final String time = Timestamps.format(System.currentTimeMillis());

    /** The last fix of each bus, as of the steps that are complete. */
    private final Map<String, BusFix> positions = new HashMap<>();

    private final Set<List<String>> visits = new HashSet<>();
    private final Map<String, List<String>> expectedEvents = new HashMap<>();

    /** The numbers of the fixes that are within the geofence around {@link #followed}, apart from its own. */
    private final List<String> expectedAround = new ArrayList<>();

    private String followed = "";
    private int published;
    private MqttTestClient escort;
    private MqttTestClient prober;
    private Path austin;
    private Cluster cluster;
    private EmbeddedStack stack;
    private Tracker tracker;
    private MeterRegistry trackerMetrics;
    private MqttTestClient gateway;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new Cluster(directory, 2);
        austin = PublishedData.require("tracks/austin").resolve("tracks/austin");
        Path rules = Files.writeString(directory.resolve("rules.yaml"), RULES);
        // Each partition has a stream thread of its own, and both threads use the same moving geofences.
        stack = cluster.startStack(
                List.of(),
                "rules.file=" + rules,
                "positions.max-age=" + MAX_AGE.toSeconds() + "s",
                "tracker.threads=2");
        startTracker();
        gateway = cluster.add(MqttTestClient.connected(stack.mqttPort(), "gateway"));
        cluster.add(MqttTestClient.connected(stack.mqttPort(), "office", events))
                .subscribe("$hereabouts/events/near/#", AT_LEAST_ONCE);
    }

    private void startTracker() throws Exception {
        trackerMetrics = new SimpleMeterRegistry();
        InMemoryWorld empty = cluster.add(new InMemoryWorld(ResolutionLimits.DEFAULT));
        tracker = cluster.add(Tracker.launch(stack.wiring().tracker(), empty, trackerMetrics));
        await().atMost(Duration.ofMinutes(2)).until(tracker::notReady, List::isEmpty);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    @Tag("slow")
    void shouldAgreeWithArithmeticForTwoMinutesOfTheRushHour() throws Exception {
        follow("bus/5006");

        publishInSteps(hour("07").subList(0, 260));

        assertEventsAsExpected();
        assertDeliveriesAroundAsExpected();
    }

    @Test
    @Tag("real-data")
    void shouldAgreeWithArithmeticForAnHourAndThroughARestart() throws Exception {
        List<BusFix> hour = hour("06");
        follow("bus/9305");
        publishInSteps(hour.subList(0, hour.size() / 2));
        tracker.close();
        startTracker();
        publishInSteps(hour.subList(hour.size() / 2, hour.size()));
        assertEventsAsExpected();
        assertDeliveriesAroundAsExpected();

        // The fix of a bus becomes too old while its neighbor sleeps. Timers need the heartbeats of a served edge.
        stack.serve(cluster.add(OpsEndpoint.open(Settings.opsAddress(cluster.settings()), EmbeddedStack.health())));
        String old = Timestamps.format(System.currentTimeMillis() - MAX_AGE.toMillis() + 20_000);
        double updates = updates();
        gateway.publish("buses/a", AT_LEAST_ONCE, "", "entity", "bus/a", "location", "geo:1,1", "event-time", old);
        awaitUpdates(updates + 1);
        gateway.publish("buses/b", AT_LEAST_ONCE, "", "entity", "bus/b", "location", "geo:1,1");
        await().atMost(Duration.ofMinutes(2))
                .untilAsserted(() -> assertThat(
                                events.byEntity(event -> event.path("reason").asText("enter")))
                        .containsEntry("bus/b", List.of("enter", "stale")));
    }

    /**
     * Subscribes around a bus. The escort also has a plain subscription, so its messages show which fixes the edge has
     * tested, and their {@code geofence-id} shows the result.
     */
    private void follow(String bus) {
        followed = bus;
        String around = "AROUND (" + bus + ", " + AROUND_METRES + ")";
        escort = cluster.add(MqttTestClient.connected(stack.mqttPort(), "escort"));
        escort.subscribe("buses/#", AT_LEAST_ONCE);
        escort.subscribe("buses/#", AT_LEAST_ONCE, "geofence", around, "geofence-id", "around");
        prober = cluster.add(MqttTestClient.connected(stack.mqttPort(), "prober"));
        prober.subscribe("probe", AT_LEAST_ONCE, "geofence", around);
    }

    private List<BusFix> hour(String hour) throws Exception {
        return Austin.rows(austin.resolve("buses-2017-03-21.csv.gz")).stream()
                .filter(row -> row[1].contains("T" + hour))
                .sorted(Comparator.comparing(row -> row[1]))
                .map(row -> new BusFix("bus/" + row[0], Double.parseDouble(row[5]), Double.parseDouble(row[6])))
                .toList();
    }

    private void publishInSteps(List<BusFix> fixes) {
        List<BusFix> step = new ArrayList<>();
        for (BusFix fix : fixes) {
            if (step.stream().anyMatch(earlier -> canInteract(earlier, fix))) {
                publish(step);
                step.clear();
            }
            step.add(fix);
        }
        publish(step);
    }

    /** Returns whether the outcome of one fix can depend on whether the other one already counts. */
    private boolean canInteract(BusFix one, BusFix other) {
        return one.bus.equals(other.bus)
                || one.bus.equals(followed)
                || other.bus.equals(followed)
                || visits.contains(List.of(one.bus, other.bus))
                || visits.contains(List.of(other.bus, one.bus))
                || one.metresTo(other) <= ENTER_METRES
                || one.metresTo(positions.get(other.bus)) <= ENTER_METRES
                || other.metresTo(positions.get(one.bus)) <= ENTER_METRES;
    }

    private void publish(List<BusFix> step) {
        double updates = updates();
        double applied = applied();
        BusFix center = positions.get(followed);
        List<CompletableFuture<?>> acks = new ArrayList<>();
        for (BusFix fix : step) {
            expectEvents(fix);
            String number = fix.bus + " #" + ++published;
            if (!fix.bus.equals(followed) && fix.metresTo(center) <= AROUND_METRES) {
                expectedAround.add(number);
            }
            positions.put(fix.bus, fix);
            String location = "geo:" + fix.lat + "," + fix.lon;
            acks.add(gateway.publishAsync(MqttPackets.message(
                    "buses/gps", AT_LEAST_ONCE, number, "entity", fix.bus, "location", location, "event-time", time)));
        }
        acks.forEach(CompletableFuture::join);
        awaitUpdates(updates + step.size());
        await().pollInterval(Duration.ofMillis(10))
                .until(() ->
                        applied() >= applied + step.size() && escort.received().size() == published);
        if (step.get(0).bus.equals(followed)) {
            awaitGeofenceMoved(center, step.get(0));
        }
    }

    /** Waits until the edge delivers a message that is inside the circle around {@code to}, but not the one before. */
    private void awaitGeofenceMoved(@Nullable BusFix from, BusFix to) {
        double moved = to.metresTo(from);
        if (moved == 0) {
            return;
        }
        double azimuth = from == null ? 0 : Geodesic.WGS84.Inverse(from.lat, from.lon, to.lat, to.lon).azi2;
        GeodesicData ahead = Geodesic.WGS84.Direct(to.lat, to.lon, azimuth, AROUND_METRES - Math.min(moved / 2, 1));
        String location = "geo:" + ahead.lat2 + "," + ahead.lon2;
        await().pollInterval(Duration.ofMillis(20)).until(() -> {
            prober.publish("probe", AT_LEAST_ONCE, location, "location", location);
            return prober.payloads().contains(location);
        });
        prober.received().clear();
    }

    /** Returns the number of positions that the tracker has read for its moving geofences. */
    private double updates() {
        return trackerMetrics.counter("hereabouts.positions.updates").count();
    }

    private double applied() {
        return trackerMetrics
                .counter("hereabouts.tracker.publications", "outcome", "applied")
                .count();
    }

    private void awaitUpdates(double count) {
        await().pollInterval(Duration.ofMillis(10))
                .atMost(Duration.ofMinutes(2))
                .until(this::updates, updates -> updates >= count);
    }

    private void expectEvents(BusFix fix) {
        List<String> exits = new ArrayList<>();
        List<String> enters = new ArrayList<>();
        for (BusFix other : positions.values()) {
            double metres = fix.metresTo(other);
            List<String> visit = List.of(fix.bus, other.bus);
            if (metres > EXIT_METRES && visits.remove(visit)) {
                exits.add(describe("exit", other.bus, metres));
            } else if (metres <= ENTER_METRES && !other.bus.equals(fix.bus) && visits.add(visit)) {
                enters.add(describe("enter", other.bus, metres));
            }
        }
        for (List<String> ofOneKind : List.of(exits, enters)) {
            ofOneKind.stream()
                    .sorted()
                    .forEach(event -> expectedEvents
                            .computeIfAbsent(fix.bus, bus -> new ArrayList<>())
                            .add(event));
        }
    }

    private static String describe(String event, String geofence, double metres) {
        return event + " " + geofence + " at " + Math.round(metres * 100) + " cm";
    }

    private void assertEventsAsExpected() {
        List<String> all =
                expectedEvents.values().stream().flatMap(List::stream).toList();
        assertThat(all).anyMatch(event -> event.startsWith("exit"));
        events.awaitAtLeast(all.size());

        assertThat(events.byEntity(event -> describe(
                        event.path("event").asText(),
                        event.path("geofence").asText(),
                        event.path("distance").asDouble())))
                .isEqualTo(expectedEvents);
    }

    private void assertDeliveriesAroundAsExpected() {
        assertThat(expectedAround).hasSizeGreaterThan(5);
        assertThat(escort.received())
                .filteredOn(message -> "around".equals(MqttPackets.propertyValue(message, "geofence-id")))
                .map(MqttPackets::payload)
                .filteredOn(number -> !number.startsWith(followed + " "))
                .containsExactlyInAnyOrderElementsOf(expectedAround);
    }
}
