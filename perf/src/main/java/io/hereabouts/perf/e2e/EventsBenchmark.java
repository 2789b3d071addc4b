package io.hereabouts.perf.e2e;

import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.edgeapi.subscription.Constraint;
import io.hereabouts.edgeapi.subscription.Subscription;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Heap;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf e2e events}, which measures the detection of geofence events on an edge. Each vehicle jumps
 * back and forth between two geofences of one subscriber. That is the worst case, because every fix causes an exit and
 * an enter.
 */
@Command(
        name = "events",
        description = {
            "Measures the throughput of enter and exit events.",
            "Measures fixes per second, and the heap per vehicle. The baseline is publications to one"
                    + " subscriber of a neighborhood."
        },
        footer = "hereabouts perf e2e events --vehicles 1000")
final class EventsBenchmark extends Benchmark {

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final int BASELINE_ENTITIES = 50;
    private static final int HEAP_VEHICLES = 200_000;
    private static final double FLOOR = 0.3;

    @Mixin
    private StackOptions stack;

    @Mixin
    private LoadOptions load = new LoadOptions(1_000, 60, 4_000, 100);

    @Option(names = "--vehicles", description = "number of vehicles, and of geofences")
    @Range(min = 2, max = 100_000)
    private int vehicles = 10_000;

    @Option(
            names = "--subscribers",
            description = "persistent sessions that share the geofences; each follows all vehicles")
    @Range(max = 1_000)
    private int subscribers = 10;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        Measurement heap = Measurement.single("heap for a vehicle inside a geofence", "bytes", heapPerVehicle());
        RunId run = RunId.random();
        try (StackFixture fixture = StackFixture.open(stack, progress);
                TinyWorld world = TinyWorld.add(fixture, run.prefix(), BASELINE_ENTITIES);
                Load fixes =
                        Load.open(fixture.edge(), plan(run), vehicle -> List.of(center(vehicle), center(vehicle ^ 1)));
                Load named = Load.open(
                        fixture.edge(), Load.Plan.ofAll(run, "neighborhood", world, true, 1, 1, load.payload, seed))) {
            LoadCandidate ours = new LoadCandidate("events", fixes, List.of());
            LoadCandidate theirs = new LoadCandidate("neighborhood", named, List.of());
            LoadCandidate.compare(List.of(ours, theirs), load, progress, result);
            // Targets are upper limits, so the throughput target is the inverse ratio.
            result.figure(heap)
                    .target(Target.atMost(1 / FLOOR, theirs.throughputRatio(ours)))
                    .target(Target.atMost(1_000, heap))
                    .note("throughput, events ÷ neighborhood: at least " + FLOOR + ", aim 0.8; heap: aim 150 bytes");
        }
    }

    private Load.Plan plan(RunId run) {
        progress.line("subscribing to " + vehicles + " geofences");
        String prefix = run.prefix() + "/events";
        List<Load.Subscriber> all = new ArrayList<>();
        for (int s = 0; s < subscribers; s++) {
            int subscriber = s;
            IntPredicate owns = number -> number / 2 % subscribers == subscriber;
            List<Load.Subscription> fences = IntStream.range(0, vehicles + vehicles % 2)
                    .filter(owns)
                    .mapToObj(number -> new Load.Subscription(
                            List.of(NAMES.geofence(), GeofenceCodec.write(fence(number)), NAMES.detect(), "enter,exit"),
                            prefix + "/#"))
                    .toList();
            all.add(new Load.Subscriber(fences, owns, false));
        }
        List<String> ids =
                IntStream.range(0, vehicles).mapToObj(number -> "bus/" + number).toList();
        return new Load.Plan(run.value(), prefix, ids, true, 1, all, 1, load.payload, seed);
    }

    /** Returns the center of the geofence with this number. The centers form a grid with steps of about 330 m. */
    private static Location center(int fence) {
        return new Location(fence % 100 * 3 / 1e3, Math.floorDiv(fence, 100) * 3 / 1e3);
    }

    private static Circle fence(int number) {
        return new Circle(center(number), 100);
    }

    /**
     * Returns the bytes of heap that an edge needs for each vehicle inside a geofence. It is measured in this process,
     * and includes the vehicle's id and the encoded event state that a persistent session keeps.
     */
    private static double heapPerVehicle() {
        Events events = new Events(
                new EdgeMetrics(EdgeId.of("e"), new SimpleMeterRegistry()),
                Events.MAX_BYTES,
                client -> null,
                client -> false);
        Constraint constraint = Constraint.of(
                null, Region.EARTH.id(), "", fence(0), null, new Detection(Set.of(Event.ENTER, Event.EXIT), 0, 0));
        Subscription subscription = new Subscription(
                "office",
                TopicFilter.parse("#"),
                ShareName.NONE,
                constraint,
                new Subscription.Options(1, false, false, 0, null));
        events.put(subscription, fence(0));
        long now = System.currentTimeMillis();
        long before = Heap.used();
        for (int number = 0; number < HEAP_VEHICLES; number++) {
            events.detect(
                    "buses",
                    List.of(subscription.handle()),
                    new Fix("bus/" + number, center(0), 0, now, now, /* isLive= */ true, number),
                    /* isForAll= */ true,
                    (client, detection) -> detection.run());
        }
        events.encode(subscription.client());
        long used = Heap.used() - before;
        events.removed(subscription);
        return (double) used / HEAP_VEHICLES;
    }
}
