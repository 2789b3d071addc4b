package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.ProcessUsage;
import io.hereabouts.testkit.process.ChildProcess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The cases of {@link ConnectionsBenchmark} in which many devices connect or subscribe. Not thread-safe. */
final class CrowdCases {
    private static final int PUBLISHERS = 16;

    /**
     * The number of concurrent connects before subscribing. Mosquitto's listen backlog is 100, and a connection that
     * exceeds the backlog is delayed by a second.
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

    /**
     * Measures SUBACKs per second when each device subscribes to its own topic filter, on the stack and on each
     * baseline.
     */
    void subscribe(int devices, Baselines baselines) throws IOException, InterruptedException {
        // The stack is warmed up last and measured first, because only the stack can be watched until it has removed
        // the subscriptions of its previous crowd. The baselines get that time to remove theirs.
        for (Broker broker : baselines.all()) {
            subscribeAt(broker, warmUp(devices));
        }
        subscribeAt(stack.edge(), warmUp(devices));
        Measurement rate = figures.add("subscribe: stack", subscribeAt(stack.edge(), devices));
        List<Measurement> rates = new ArrayList<>();
        for (Broker broker : baselines.all()) {
            rates.add(figures.add("subscribe: " + broker.name(), subscribeAt(broker, devices)));
        }
        figures.compare("subscribe", rate, baselines, rates);
    }

    private Crowd.Timing subscribeAt(Broker broker, int devices) throws IOException, InterruptedException {
        String prefix = RunId.random().prefix() + "/";
        try (Crowd crowd = new Crowd(broker, devices)) {
            crowd.connect(CONNECTS_WITHIN_BACKLOG, number -> Crowd.device(prefix + number));
            stack.awaitIdle();
            return crowd.subscribe(number -> prefix + number);
        }
    }

    /**
     * Measures how fast devices resume their sessions on another edge.
     *
     * <p>The sessions are created on a second edge, which is then killed. They are resumed on the stack's own edge
     * twice: first after the kill, and then again as the baseline. Finally they move to a spare edge, which has been
     * idle, so that its JVM has compiled none of the code that serves clients.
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
            Measurement sameEdge;
            try (Crowd crowd = new Crowd(stack.edge(), devices, load.firstSubscriber())) {
                sameEdge = resume("failover: on the same edge", crowd, devices, prefix, load);
                figures.ratio("failover: after a kill ÷ on the same edge", afterKill, sameEdge);
                figures.add(
                        "failover: heap of the stack with all devices",
                        "MiB",
                        ProcessUsage.of(stack.process()).heapMebibytes());
                crowd.goOffline();
            }
            try (ChildProcess spare = stack.startEdge("spare");
                    Crowd crowd = new Crowd(StackFixture.broker(spare), devices, load.firstSubscriber())) {
                stack.awaitIdle();
                Measurement onSpare = resume("failover: on an idle edge", crowd, devices, prefix, load);
                figures.ratio("failover: on an idle edge ÷ on the same edge", onSpare, sameEdge);
            }
        }
    }

    private static void createSessions(ChildProcess edge, String prefix, int devices)
            throws IOException, InterruptedException {
        try (Crowd crowd = new Crowd(StackFixture.broker(edge), devices)) {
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
}
