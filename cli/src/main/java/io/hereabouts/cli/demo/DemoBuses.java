package io.hereabouts.cli.demo;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.demo.town.BusLine;
import io.hereabouts.cli.demo.town.Town;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.mqtt.UserPropertyLookup;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;

/**
 * Simulates buses that drive along the town's lines and publish their position once a second, and subscribes to the
 * enter and exit events of the depot. One bus breaks down shortly after the start and stops publishing. Another is
 * delayed at a stop, so that the bus behind it catches up. Not thread-safe; the buses run on an internal timer thread.
 */
final class DemoBuses {

    static final String SUBSCRIBER = "depot";

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final int BUSES_PER_LINE = 4;
    private static final int REPORTS_BEFORE_BREAKDOWN = 3;

    /** The time by which one bus follows another, until that bus is delayed by nearly as much. */
    private static final int HEADWAY_SECONDS = 35;

    private static final int DELAY_SECONDS = 31;

    /**
     * The shift between the timetables of consecutive lines. It is chosen so that when the demo starts, one bus is
     * leaving the depot, one is waiting there, and one is about to arrive.
     */
    private static final int SECONDS_BETWEEN_LINES = 90;

    /**
     * The number of positions that the buses published, and the numbers of expected and delivered depot events.
     *
     * @param isExact whether exactly the expected events of each bus arrived, in order
     */
    record Totals(long published, long expected, long delivered, boolean isExact) {}

    private final List<Bus> buses;
    private final PhysicalEntity depot;
    private final Mqtt5AsyncClient publisher;
    private final Mqtt5AsyncClient subscriber;
    private final DemoRoadworks roadworks;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Semaphore arrivals = new Semaphore(0);
    private long seconds;
    private long published;

    DemoBuses(Town town, Mqtt5ClientBuilder edge) {
        this.depot = town.all("site/depot").get(0);
        this.buses = busesOf(town);
        this.publisher = edge.identifier("buses").buildAsync();
        this.subscriber = edge.identifier(SUBSCRIBER).buildAsync();
        this.roadworks = new DemoRoadworks(buses, edge, publisher);
    }

    static List<Bus> busesOf(Town town) {
        List<Bus> buses = new ArrayList<>();
        List<BusLine> lines = town.busLines();
        for (int i = 0; i < lines.size(); i++) {
            for (int place = 0; place < BUSES_PER_LINE; place++) {
                int start = lines.get(i).trip().size() * place / BUSES_PER_LINE - i * SECONDS_BETWEEN_LINES;
                buses.add(new Bus(buses.size() + 1, lines.get(i), start, Long.MAX_VALUE));
            }
        }
        buses.add(
                new Bus(buses.size() + 1, lines.get(0), lines.get(0).trip().size() * 3 / 8, REPORTS_BEFORE_BREAKDOWN));
        Bus delayed = buses.get(1);
        delayed.delayAtNextStop(DELAY_SECONDS);
        buses.add(new Bus(buses.size() + 1, delayed.line, delayed.start - HEADWAY_SECONDS, Long.MAX_VALUE));
        return buses;
    }

    /** Subscribes to the depot's events, and starts the buses. They run until {@link #stop}. */
    void start(Consumer<String> print) {
        subscriber.publishes(MqttGlobalPublishFilter.ALL, publish -> received(publish, print));
        subscriber.connect().join();
        String fence = "ENTITY (" + depot.id().value() + ")";
        subscriber
                .subscribeWith()
                .topicFilter("vehicles/#")
                .qos(MqttQos.AT_LEAST_ONCE)
                .userProperties()
                .add(NAMES.geofence(), fence)
                .add(NAMES.geofenceId(), SUBSCRIBER)
                .add(NAMES.detect(), "enter,exit")
                .add(NAMES.hysteresis(), "0")
                .applyUserProperties()
                .send()
                .join();
        print.accept("subscribed " + SUBSCRIBER + ": buses on vehicles/# that enter or exit " + fence);
        publisher.connect().join();
        roadworks.start(print);
        var _ = timer.scheduleAtFixedRate(this::drive, 0, 1, TimeUnit.SECONDS);
    }

    private void drive() {
        roadworks.advanceTo(seconds);
        for (Bus bus : buses) {
            if (seconds >= bus.reports) {
                continue;
            }
            BusLine.Report report = bus.reportAt(seconds);
            Location at = report.location();
            Geometry point = depot.geometry().getFactory().createPoint(new Coordinate(at.lon(), at.lat()));
            boolean wasInside = bus.expected.size() % 2 == 1;
            if (depot.geometry().covers(point) != wasInside) {
                bus.expected.add((wasInside ? "exit " : "enter ") + SUBSCRIBER);
            }
            // A failed publish is ignored. If it causes a missing event, the totals show that.
            publisher
                    .publishWith()
                    .topic("vehicles/" + bus.id)
                    .qos(MqttQos.AT_LEAST_ONCE)
                    .payload(payload(bus, report).getBytes(StandardCharsets.UTF_8))
                    .userProperties()
                    .add(NAMES.entity(), bus.id)
                    .add(NAMES.location(), at.toString())
                    .applyUserProperties()
                    .send()
                    .exceptionally(e -> null)
                    .join();
            published++;
        }
        seconds++;
    }

    private String payload(Bus bus, BusLine.Report report) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("line", bus.line.name())
                .put("speed", report.speed())
                .put("next_stop", report.nextStop())
                .put("doors", report.doorsOpen() ? "open" : "closed")
                .put("passengers", report.passengers())
                .put("near_roadworks", roadworks.isWarned(bus))
                .toString();
    }

    private void received(Mqtt5Publish publish, Consumer<String> print) {
        String event = String.join(", ", UserPropertyLookup.values(publish.getUserProperties(), NAMES.detect()));
        String entity = UserPropertyLookup.first(publish.getUserProperties(), NAMES.entity())
                .orElse("");
        for (Bus bus : buses) {
            if (bus.id.equals(entity)) {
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
        roadworks.stop();
        publisher.disconnect().exceptionally(e -> null).join();
        subscriber.disconnect().exceptionally(e -> null).join();
        return new Totals(
                published,
                expected,
                buses.stream().mapToInt(bus -> bus.delivered.size()).sum(),
                arrived && buses.stream().allMatch(bus -> bus.delivered.equals(bus.expected)));
    }

    static final class Bus {
        final String id;
        final List<String> expected = new CopyOnWriteArrayList<>();
        final List<String> delivered = new CopyOnWriteArrayList<>();
        final BusLine line;
        final long reports;
        private final int start;
        private long delayedFrom;
        private int delay;

        /**
         * Creates a bus on a line.
         *
         * @param start the second of the line's round trip at which the bus begins
         * @param reports the number of reports after which the bus stops publishing
         */
        Bus(int number, BusLine line, int start, long reports) {
            this.id = "bus/" + number;
            this.line = line;
            this.start = start;
            this.reports = reports;
        }

        /** Lets the bus wait for some more seconds at its first stop, and stay behind its timetable from then on. */
        void delayAtNextStop(int seconds) {
            delayedFrom = IntStream.range(0, line.trip().size())
                    .filter(second -> reportAt(second).doorsOpen())
                    .findFirst()
                    .orElse(0);
            delay = seconds;
        }

        BusLine.Report reportAt(long second) {
            long scheduled = second <= delayedFrom ? second : Math.max(delayedFrom, second - delay);
            return line.trip().get(Math.floorMod(start + scheduled, line.trip().size()));
        }
    }
}
