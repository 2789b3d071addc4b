package io.hereabouts.perf.e2e;

import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.ProcessUsage;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.process.ChildProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The cases of {@link ConnectionsBenchmark} in which many devices connect or subscribe. Not thread-safe. */
final class CrowdCases {
    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final int PUBLISHERS = 16;
    private static final int GRID_COLUMNS = 100;
    private static final int PIPELINED_SUBSCRIBES = 100;

    /**
     * The number of concurrent connects to Mosquitto. Its listen backlog is 100, and a connection that exceeds the
     * backlog is delayed by a second.
     */
    private static final int CONNECTS_WITHIN_BACKLOG = 90;

    /** The size of a warm-up, as a fraction of the number of measured requests. */
    private static final double WARM_UP_SHARE = 0.2;

    private final StackFixture stack;
    private final LoadOptions options;
    private final Figures figures;

    CrowdCases(StackFixture stack, LoadOptions options, Figures figures) {
        this.stack = stack;
        this.options = options;
        this.figures = figures;
    }

    /** Measures SUBACKs per second when each device subscribes to its own topic filter. The baseline is Mosquitto. */
    void subscribe(int devices) throws IOException, MeasurementException, InterruptedException {
        Measurement baseline =
                figures.add("subscribe: Mosquitto", subscribeAt(stack.mosquitto(), devices, CONNECTS_WITHIN_BACKLOG));
        subscribeAt(stack.edge(), warmUp(devices), Crowd.WINDOW);
        Measurement rate = figures.add("subscribe: stack", subscribeAt(stack.edge(), devices, Crowd.WINDOW));
        figures.atLeast(0.1, "subscribe: stack ÷ Mosquitto", rate, baseline);
    }

    private Crowd.Timing subscribeAt(MqttAddress broker, int devices, int concurrentConnects)
            throws IOException, InterruptedException {
        String prefix = RunId.random().prefix() + "/";
        try (Crowd crowd = new Crowd(broker, devices)) {
            crowd.connect(concurrentConnects, number -> Crowd.device(prefix + number));
            stack.awaitIdle();
            return crowd.subscribe(number -> prefix + number);
        }
    }

    /**
     * Measures SUBACKs per second when one connection subscribes to many geofences.
     *
     * @param earlier the stack of an earlier build as the baseline, or null for no comparison
     */
    void geofences(int count, @Nullable StackFixture earlier) throws IOException, InterruptedException {
        geofencesAt(stack, warmUp(count));
        Measurement rate = figures.add("geofences: stack", geofencesAt(stack, count));
        if (earlier != null) {
            geofencesAt(earlier, warmUp(count));
            Measurement baseline = figures.add("geofences: earlier build", geofencesAt(earlier, count));
            figures.atLeast(15, "geofences: stack ÷ earlier build", rate, baseline);
        }
    }

    private static Crowd.Timing geofencesAt(StackFixture fixture, int count) throws IOException, InterruptedException {
        String prefix = RunId.random().prefix();
        fixture.awaitIdle();
        try (Crowd office = new Crowd(fixture.edge(), 1)) {
            office.connect(1, number -> new PacketWriter.Connect(prefix, true, 0, List.of(), null));
            return office.subscribeFirst(count, PIPELINED_SUBSCRIBES, prefix + "/#", number -> new String[] {
                NAMES.geofence(),
                GeofenceCodec.write(new Circle(place(number), 200)),
                NAMES.geofenceId(),
                "f" + number,
                NAMES.detect(),
                "enter,exit"
            });
        }
    }

    /**
     * Measures fixes per second when each fix is inside the small geofence of exactly one device. Subscriptions with
     * {@code detect} are compared with subscriptions without it.
     */
    void events(int devices) throws IOException, MeasurementException, InterruptedException {
        // The two crowds run one after the other instead of in alternating rounds. Otherwise the cost of the sessions
        // with detect could slow down the baseline, too.
        Measurement without = fixes("events: without detect", devices, NAMES.geofence(), "AROUND (20)");
        Measurement with =
                fixes("events: with detect", devices, NAMES.geofence(), "AROUND (20)", NAMES.detect(), "inside");
        figures.atLeast(0.4, "events: with ÷ without detect", with, without);
    }

    private Measurement fixes(String name, int devices, String... userProperties)
            throws IOException, MeasurementException, InterruptedException {
        Load.Plan plan = Load.Plan.toOne(devices, PUBLISHERS, 1, options.payload, /* subscribes= */ false);
        String prefix = plan.topicPrefix() + "/";
        try (Load load = Load.open(stack.edge(), plan, number -> List.of(place(number)));
                Crowd crowd = new Crowd(stack.edge(), devices, load.firstSubscriber())) {
            crowd.connect(
                    Crowd.WINDOW,
                    number -> Crowd.device(
                            prefix + number, NAMES.location(), place(number).toString()));
            crowd.subscribe(number -> prefix + "#", userProperties);
            load.saturate(options.window, Duration.ofSeconds(options.warmUp / 2));
            List<Round> rounds = new ArrayList<>();
            for (int r = 0; r < options.rounds; r++) {
                rounds.add(load.saturate(options.window, options.roundLength()));
            }
            load.invariants(name, rounds, figures.result());
            return figures.add(name, "fixes/s", rounds.stream().map(Round::rate).toList());
        }
    }

    /**
     * Measures how fast devices resume their sessions after their edge was killed.
     *
     * <p>The sessions are created on a second edge, which is then killed. They are resumed on the stack's own edge
     * twice: first after the kill, and then again as the baseline. Both rates therefore come from the same JVM.
     */
    void failover(int devices) throws IOException, MeasurementException, InterruptedException {
        Load.Plan plan = Load.Plan.toOne(devices, PUBLISHERS, 1, options.payload, /* subscribes= */ false);
        String prefix = plan.topicPrefix() + "/";
        try (Load load = Load.open(stack.edge(), plan);
                ChildProcess victim = stack.startEdge("victim")) {
            createSessions(victim, prefix + "warm-up/", warmUp(devices));
            try (Crowd crowd = new Crowd(stack.edge(), warmUp(devices))) {
                crowd.connect(Crowd.WINDOW, number -> Crowd.device(prefix + "warm-up/" + number));
            }
            createSessions(victim, prefix, devices);
            stack.awaitIdle();
            victim.kill();
            Measurement afterKill;
            try (Crowd crowd = new Crowd(stack.edge(), devices, load.firstSubscriber())) {
                afterKill = resume("failover: after a kill", crowd, devices, prefix, load);
                crowd.goOffline();
            }
            stack.awaitIdle();
            try (Crowd crowd = new Crowd(stack.edge(), devices, load.firstSubscriber())) {
                Measurement sameEdge = resume("failover: on the same edge", crowd, devices, prefix, load);
                figures.atLeast(0.4, "failover: after a kill ÷ on the same edge", afterKill, sameEdge);
                figures.add(
                        "failover: heap of the stack with all devices",
                        "MiB",
                        ProcessUsage.of(stack.process()).heapMebibytes());
            }
        }
    }

    private static void createSessions(ChildProcess edge, String prefix, int devices)
            throws IOException, InterruptedException {
        try (Crowd crowd = new Crowd(StackFixture.address(edge), devices)) {
            crowd.connect(Crowd.WINDOW, number -> Crowd.device(prefix + number));
            crowd.subscribe(number -> prefix + number);
            crowd.goOffline();
        }
    }

    private Measurement resume(String name, Crowd crowd, int devices, String prefix, Load load)
            throws IOException, MeasurementException, InterruptedException {
        Crowd.Timing timing = crowd.connect(Crowd.WINDOW, number -> Crowd.device(prefix + number));
        Measurement rate = figures.add(name + ", resumes", timing);
        figures.add(name + ", first CONNACK", "s", timing.firstAnswerSeconds());
        Round next = load.atRate(options.rate, options.roundLength());
        // Deliveries to sessions that are catching up can pause for longer than a round waits by itself.
        Quiescence.await(next::delivered, next.expected(), Duration.ofSeconds(30));
        figures.add(name + ", p99 of the next messages", "ms", next.millis(99));
        load.invariants(
                name,
                List.of(next),
                figures.result().invariant(name + ": Session Present", devices, crowd.sessionsPresent()));
        return rate;
    }

    private static int warmUp(int measured) {
        return (int) Math.ceil(measured * WARM_UP_SHARE);
    }

    /** Returns the grid point with this number. Neighboring points are about 200 m apart. */
    private static Location place(int number) {
        return new Location(13 + number % GRID_COLUMNS * 0.003, 52 + Math.floorDiv(number, GRID_COLUMNS) * 0.002);
    }
}
