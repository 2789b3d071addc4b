package io.hereabouts.launcher.demo;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.MqttPackets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.linearref.LengthIndexedLine;
import org.locationtech.jts.operation.linemerge.LineMerger;

/**
 * Buses that drive to and fro, in time lapse, on the two primary roads that cross at their depot, and a subscriber to
 * the depot's enter and exit events. Used by one thread; the buses have their own.
 */
final class DemoBuses {

    static final String SUBSCRIBER = "depot";

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final int BUSES = 6;
    private static final int STEPS_PER_ROUND_TRIP = 240;
    private static final long STEP_MILLIS = 500;
    private static final double DEPOT_METRES = 120;

    /** @param isExact whether each bus's events were the expected ones, in order */
    record Totals(long published, long expected, long delivered, boolean isExact) {}

    private final List<Bus> buses = new ArrayList<>();
    private final Circle depot;
    private final Mqtt5AsyncClient publisher;
    private final Mqtt5AsyncClient subscriber;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Semaphore arrivals = new Semaphore(0);
    private long steps;

    DemoBuses(SeededCity city, String host, int port) {
        List<Geometry> roads = crossingRoads(city);
        Coordinate crossing = roads.get(0).intersection(roads.get(1)).getCoordinate();
        this.depot = new Circle(location(crossing), DEPOT_METRES);
        for (int i = 0; i < BUSES; i++) {
            LengthIndexedLine road = new LengthIndexedLine(roads.get(i % 2));
            double atDepot = road.project(crossing) / road.getEndIndex() / 2;
            buses.add(new Bus("bus/" + (i + 1), road, atDepot + (double) i / BUSES));
        }
        this.publisher = Mqtt5Client.builder()
                .identifier("buses")
                .serverHost(host)
                .serverPort(port)
                .buildAsync();
        this.subscriber = Mqtt5Client.builder()
                .identifier(SUBSCRIBER)
                .serverHost(host)
                .serverPort(port)
                .buildAsync();
    }

    /** The primary road nearest to the middle, and the nearest that crosses it, each from border to border. */
    private static List<Geometry> crossingRoads(SeededCity city) {
        LineMerger merger = new LineMerger();
        city.entities().stream()
                .filter(entity -> entity.isA(Category.of("road/major/primary")))
                .forEach(segment -> merger.add(segment.geometry()));
        Collection<?> merged = merger.getMergedLineStrings();
        Geometry middle = new GeometryFactory().buildGeometry(merged).getCentroid();
        List<Geometry> roads = merged.stream()
                .map(Geometry.class::cast)
                .sorted(Comparator.comparingDouble(middle::distance))
                .toList();
        return List.of(
                roads.get(0),
                roads.stream().filter(roads.get(0)::crosses).findFirst().orElseThrow());
    }

    private static Location location(Coordinate at) {
        return new Location(Math.rint(at.x * 1e6) / 1e6, Math.rint(at.y * 1e6) / 1e6);
    }

    /** Subscribes, and lets the buses drive until {@link #stop}. */
    void start(Consumer<String> print) {
        subscriber.publishes(MqttGlobalPublishFilter.ALL, publish -> received(publish, print));
        subscriber.connect().join();
        String fence = GeofenceCodec.write(depot);
        subscriber
                .subscribe(MqttPackets.subscription(
                        "vehicles/#",
                        MqttQos.AT_LEAST_ONCE,
                        NAMES.geofence(),
                        fence,
                        NAMES.geofenceId(),
                        SUBSCRIBER,
                        NAMES.detect(),
                        "enter,exit",
                        NAMES.hysteresis(),
                        "0"))
                .join();
        print.accept("subscribed " + SUBSCRIBER + ": buses on vehicles/# that enter or exit " + fence);
        publisher.connect().join();
        var unused = timer.scheduleWithFixedDelay(this::drive, 0, STEP_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void drive() {
        for (Bus bus : buses) {
            Location at = bus.at(steps);
            boolean wasInside = bus.expected.size() % 2 == 1;
            if (depot.covers(at) != wasInside) {
                bus.expected.add((wasInside ? "exit " : "enter ") + SUBSCRIBER);
            }
            // a position that fails shows in the totals if it matters
            publisher
                    .publish(MqttPackets.message(
                            "vehicles/" + bus.id,
                            MqttQos.AT_LEAST_ONCE,
                            "{\"lon\":" + at.lon() + ",\"lat\":" + at.lat() + "}",
                            NAMES.entity(),
                            bus.id,
                            NAMES.location(),
                            at.toString()))
                    .exceptionally(e -> null)
                    .join();
        }
        steps++;
    }

    private void received(Mqtt5Publish publish, Consumer<String> print) {
        String event = String.join(", ", MqttPackets.propertyValues(publish, NAMES.detect()));
        for (Bus bus : buses) {
            if (bus.id.equals(MqttPackets.propertyValue(publish, NAMES.entity()))) {
                print.accept(String.format("%-12s %-18s %s", SUBSCRIBER, bus.id, event));
                bus.delivered.add(event);
                arrivals.release();
            }
        }
    }

    /** Stops the buses, and waits for their last events. */
    Totals stop(Duration timeout) throws InterruptedException {
        timer.shutdown();
        boolean stopped = timer.awaitTermination(timeout.toMillis(), TimeUnit.MILLISECONDS);
        int expected = buses.stream().mapToInt(bus -> bus.expected.size()).sum();
        boolean arrived = stopped && arrivals.tryAcquire(expected, timeout.toMillis(), TimeUnit.MILLISECONDS);
        publisher.disconnect().exceptionally(e -> null).join();
        subscriber.disconnect().exceptionally(e -> null).join();
        return new Totals(
                steps * BUSES,
                expected,
                buses.stream().mapToInt(bus -> bus.delivered.size()).sum(),
                arrived && buses.stream().allMatch(bus -> bus.delivered.equals(bus.expected)));
    }

    private static final class Bus {
        final String id;
        final List<String> expected = new CopyOnWriteArrayList<>();
        final List<String> delivered = new CopyOnWriteArrayList<>();
        private final LengthIndexedLine road;
        private final double start;

        /** @param start as a fraction of the round trip */
        Bus(String id, LengthIndexedLine road, double start) {
            this.id = id;
            this.road = road;
            this.start = start;
        }

        Location at(long step) {
            double trip = (start + (double) step / STEPS_PER_ROUND_TRIP) % 1;
            return location(road.extractPoint(2 * Math.min(trip, 1 - trip) * road.getEndIndex()));
        }
    }
}
