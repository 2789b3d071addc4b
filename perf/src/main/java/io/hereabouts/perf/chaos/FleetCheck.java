package io.hereabouts.perf.chaos;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.StrayRule;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.oracle.EventOracle;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;

/**
 * The part of the chaos test that checks geofence events.
 *
 * <p>One client, the gateway, publishes the fixes of 100 vehicles through a publish rule. Another client, the office,
 * subscribes to their events at a named geofence and at a moving stage. Both clients move between the edges like all
 * others. They use QoS 2, so each event must arrive exactly once and in order.
 *
 * <p>Not thread-safe. The fixes are published from an internal thread.
 */
final class FleetCheck implements AutoCloseable {

    static final int CLIENTS = 2;

    private static final int VEHICLES = 100;
    private static final long POLL_MILLIS = 100;
    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final Detection DETECTION = new Detection(Set.of(Event.ENTER, Event.EXIT, Event.CROSS), 0, 20);

    record Fix(String vehicle, Location location, Instant time) {}

    private final Consumer<Fix> observer;
    private final Map<String, EventOracle> oracles;
    private final Envelope streets;
    private final Random random;
    private final Map<String, LastFix> lastFixes = new HashMap<>();
    private final Started clients = new Started();
    private final ScheduledExecutorService driver = Executors.newSingleThreadScheduledExecutor();

    /** The events that the oracles expect, in order. The key is the vehicle's id and the subscription's name. */
    private final Map<String, List<String>> expected = new ConcurrentHashMap<>();

    private final Map<String, List<String>> received = new ConcurrentHashMap<>();

    /**
     * The fix that no edge has accepted yet, or null. It is resent until accepted, because a duplicate fix causes no
     * event.
     */
    private volatile @Nullable Mqtt5Publish pending;

    private volatile boolean parked;
    private Instant time = Instant.parse("2020-01-01T00:00:00Z");

    /** @param observer is given each fix once, before it is published, on the fleet's thread */
    FleetCheck(SeededCity city, long seed, Consumer<Fix> observer) {
        this.observer = observer;
        this.oracles = Map.of(
                "depot",
                new EventOracle(depot(city), DETECTION),
                "zone",
                new EventOracle(new Polygons(zone(city)), DETECTION));
        this.streets = zone(city).getEnvelopeInternal();
        this.random = new Random(seed);
        streets.expandBy(streets.getWidth() / 2, streets.getHeight() / 2);
    }

    /** Returns the document of rules: the vehicles' publish rule and the named geofence. */
    static String devices(SeededCity city) {
        return """
                publish:
                  - {topic: 'fleet/{id}', entity: 'vehicle/{id}', location: {lon: /lon, lat: /lat, time: /time}}
                subscriptions:
                  depot: {geofence: '%s', detect: '%s'}
                """.formatted(GeofenceCodec.write(depot(city)), DETECTION.words());
    }

    static Geometry zone(SeededCity city) {
        return city.entities().stream()
                .filter(entity -> entity.id().value().equals(city.centralZone()))
                .findAny()
                .orElseThrow()
                .geometry();
    }

    private static Circle depot(SeededCity city) {
        Coordinate corner = zone(city).getCoordinate();
        return new Circle(new Location(corner.x, corner.y), 300);
    }

    /**
     * Connects both clients, subscribes to the events, and starts publishing fixes.
     *
     * @param fixesPerSecond the maximum rate of all vehicles together
     */
    void start(SeededCity city, RoamingClients roaming, int fixesPerSecond)
            throws MeasurementException, InterruptedException {
        MqttTestClient office = clients.add(roaming.connect("office", this::receive, () -> {}));
        MqttClients.subscribe(office, "hereabouts/in/depot/+/fleet/#", 2);
        MqttClients.subscribe(
                office,
                "fleet/#",
                2,
                NAMES.neighborhood(),
                "{\"stages\":[{\"references\":[\"" + city.centralZone() + "\"],\"moving\":true}]}",
                NAMES.neighborhoodId(),
                "zone",
                NAMES.detect(),
                DETECTION.words());
        MqttTestClient gateway = clients.add(roaming.connect("gateway", message -> {}, () -> {}));
        var _ = driver.scheduleWithFixedDelay(() -> drive(gateway), 0, 1_000 / fixesPerSecond, TimeUnit.MILLISECONDS);
    }

    void pause(boolean paused) {
        parked = paused;
    }

    private void drive(MqttTestClient gateway) {
        Mqtt5Publish fix = pending == null && !parked ? nextFix() : pending;
        pending = fix;
        try {
            // Unlike join(), get() ends when close() interrupts this thread.
            if (fix != null && !gateway.publishAsync(fix).get().refused()) {
                pending = null;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw new IllegalStateException("Cannot publish a fix", e);
        }
    }

    private Mqtt5Publish nextFix() {
        int id = random.nextInt(VEHICLES);
        String vehicle = "vehicle/" + id;
        Location at = new Location(
                random.nextDouble(streets.getMinX(), streets.getMaxX()),
                random.nextDouble(streets.getMinY(), streets.getMaxY()));
        // The oracles let no fix wait, so the vehicle gets the time that it needs for the way.
        LastFix next;
        do {
            time = time.plusSeconds(1);
            next = new LastFix(at.lon(), at.lat(), time.toEpochMilli());
        } while (StrayRule.DEFAULT.isJump(lastFixes.getOrDefault(vehicle, LastFix.NONE), next));
        lastFixes.put(vehicle, next);
        observer.accept(new Fix(vehicle, at, time));
        oracles.forEach((name, oracle) -> oracle.expect(vehicle, at, time.toEpochMilli())
                .forEach(event -> add(expected, vehicle, event + " " + name, time.toString())));
        return MqttPackets.message(
                "fleet/" + id,
                MqttQos.EXACTLY_ONCE,
                "{\"lon\": %s, \"lat\": %s, \"time\": \"%s\"}".formatted(at.lon(), at.lat(), time));
    }

    private void receive(Mqtt5Publish message) {
        MqttPackets.propertyValues(message, NAMES.detect())
                .forEach(event -> add(
                        received,
                        MqttPackets.propertyValue(message, NAMES.entity()),
                        event,
                        MqttPackets.propertyValue(message, NAMES.eventTime())));
    }

    private static void add(
            Map<String, List<String>> to, @Nullable String vehicle, String event, @Nullable String time) {
        to.computeIfAbsent(vehicle + event.substring(event.indexOf(' ')), first -> new CopyOnWriteArrayList<>())
                .add(event + " " + time);
    }

    /**
     * Stops creating fixes and waits up to the timeout for the outstanding events. Then adds the invariants that the
     * received events equal the expected ones.
     */
    void finish(Duration timeout, Result.Builder result) throws InterruptedException {
        CompletableFuture.runAsync(() -> parked = true, driver)
                .completeOnTimeout(null, 1, TimeUnit.MINUTES)
                .join();
        long end = System.nanoTime() + timeout.toNanos();
        while (count(received) < count(expected) && System.nanoTime() - end < 0) {
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        result.invariant("events delivered", count(expected), count(received))
                .invariant(
                        "sequences of events that differ from the oracle's",
                        0,
                        expected.entrySet().stream()
                                .filter(each -> !each.getValue().equals(received.get(each.getKey())))
                                .count());
    }

    private static long count(Map<String, List<String>> events) {
        return events.values().stream().mapToLong(List::size).sum();
    }

    @Override
    public void close() {
        driver.shutdownNow();
        clients.close();
    }
}
