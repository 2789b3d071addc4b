package io.hereabouts.perf.chaos;

import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.runtime.kafka.Durability;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.guarantee.PublishLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The chaos test: injects a schedule of faults into a stack under steady load, and checks that every expected copy of a
 * message arrived or was counted as dropped.
 *
 * <p>Each fault is accounted for separately in a {@link FaultWindow}. The window is closed when the stack has recovered
 * and no message is in flight.
 */
final class ChaosTest {

    static final int CITY_SIZE = 10;
    private static final int FIXES_PER_SECOND = 50;
    private static final int QOS = 3;
    private static final long POLL_MILLIS = 100;

    /** The limit for each wait of the test, such as for the stack to recover or for copies in flight to arrive. */
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** The time after a recovery within which all wills and {@code online} messages must have arrived. */
    private static final Duration PRESENCE_TIMEOUT = Duration.ofMinutes(1);

    /**
     * The seconds of one edge's traffic that a fault may cause to be redelivered, or wrongly counted as dropped. An
     * edge stores its progress every second, and a second more allows for a slow machine. Less than that is in flight
     * to an edge or its clients.
     */
    private static final double IN_DOUBT_SECONDS = 2;

    private static final int LINES_SHOWN = 10;

    private final Progress progress;
    private final ChaosStack stack;
    private final SeededCity city;
    private final boolean withTrackers;
    private final RoamingClients roaming;
    private final ChaosLoad load;
    private final Presence presence;
    private final int rate;
    private final DropCounters counters = new DropCounters();
    private final Result.Builder result;
    private final List<QosTotals> sums =
            new ArrayList<>(IntStream.range(0, QOS).mapToObj(QosTotals::empty).toList());
    private final Map<Fault, List<Double>> recoveries = new EnumMap<>(Fault.class);

    /** The longest delays of each step, in seconds, by fault and by what has waited. */
    private final Map<Fault, Map<String, List<Double>>> delays = new EnumMap<>(Fault.class);

    private final List<String> violations = new ArrayList<>();
    private Map<DropCounters.Drop, Long> countedBefore = Map.of();

    private ChaosTest(
            ChaosStack stack,
            SeededCity city,
            RoamingClients roaming,
            ChaosLoad load,
            Presence presence,
            int rate,
            Result.Builder result,
            Progress progress) {
        this.stack = stack;
        this.city = city;
        this.withTrackers = stack.parts().stream().anyMatch(part -> part.kind() == ScheduledFault.Kind.TRACKER);
        this.roaming = roaming;
        this.load = load;
        this.presence = presence;
        this.rate = rate;
        this.result = result;
        this.progress = progress;
    }

    /**
     * Starts a stack and its clients, runs the schedule, adds figures and invariants to the result, and stops the
     * stack.
     *
     * @param rate publications per second
     * @param devices the size of the {@link ChaosCrowd}, which may be 0
     * @throws MeasurementException if a process or a client cannot be started
     */
    static void run(
            List<ScheduledFault> schedule,
            long seed,
            int rate,
            int devices,
            ChaosStack.Layout layout,
            Progress progress,
            Result.Builder result)
            throws MeasurementException, InterruptedException {
        schedule.forEach(step -> progress.line(step.toString()));
        SeededCity city = SeededCity.generate(seed, CITY_SIZE);
        try (ChaosStack stack = ChaosStack.start(city, layout, progress);
                RoamingClients roaming = new RoamingClients(stack.addresses(), seed);
                ChaosLoad load = ChaosLoad.open(city, seed, roaming);
                FleetCheck fleet = new FleetCheck(city, seed, fix -> {});
                ChaosCrowd crowd = new ChaosCrowd(stack.addresses(), seed);
                Presence presence = new Presence(stack.addresses())) {
            if (layout.brokers() > 1) {
                checkDurability(stack.wiring(), result);
            }
            progress.line("starting the other processes");
            stack.startMoreResolvers();
            if (schedule.stream().anyMatch(step -> step.part().kind() == ScheduledFault.Kind.TRACKER)) {
                stack.wiring().applyRules(FleetCheck.devices(city) + DelayProbe.RULES);
                stack.startTrackers();
            }
            OfflineDevices.leave(stack.addresses());
            presence.start();
            presence.addAll(crowd.start(devices, rate));
            fleet.start(city, roaming, FIXES_PER_SECOND);
            new ChaosTest(stack, city, roaming, load, presence, rate, result, progress).run(schedule, fleet, crowd);
        }
    }

    /** Adds the invariant that {@code hereabouts topics check} has no warning about the durability of this cluster. */
    private static void checkDurability(Wiring wiring, Result.Builder result) throws InterruptedException {
        List<String> warnings = Durability.warnings(wiring.kafka(), wiring.topics());
        warnings.forEach(result::note);
        result.invariant("warnings of topics check", 0, warnings.size());
    }

    private void run(List<ScheduledFault> schedule, FleetCheck fleet, ChaosCrowd crowd) throws InterruptedException {
        long begin = System.nanoTime();
        Duration eventTimeout = TIMEOUT;
        for (ScheduledFault step : schedule) {
            // The fleet and the crowd expect every message, so they send nothing that a truncation could remove.
            fleet.pause(step.fault() == Fault.TRUNCATION);
            crowd.pause(step.fault() == Fault.TRUNCATION);
            try {
                run(step, begin);
            } catch (MeasurementException e) {
                // The test gives up, because the later steps would only time out as well.
                violated(step, List.of(e.getMessage() + "; " + stack.problem().orElse("all processes are ready")));
                result.note("given up in step " + step.number() + " of " + schedule.size());
                eventTimeout = Duration.ZERO;
                break;
            }
        }
        fleet.finish(eventTimeout, result);
        crowd.finish(eventTimeout, result);
        if (!eventTimeout.isZero()) {
            result.figure(copies(
                    "parked",
                    OfflineDevices.countParked(
                            stack.wiring().kafka(), stack.wiring().topics())));
        }
        OfflineDevices.finish(stack.addresses().get(0), result);
        report((System.nanoTime() - begin) / 1e9);
    }

    private void run(ScheduledFault step, long begin) throws MeasurementException, InterruptedException {
        FaultWindow window = load.nextWindow();
        double recovery;
        try (PublishLoop publishing = load.startPublishing(rate);
                DelayProbe probe = new DelayProbe(step.number(), city, withTrackers)) {
            boolean hitsEdge = step.part().kind() == ScheduledFault.Kind.EDGE;
            probe.start(stack.addresses(), hitsEdge ? step.part().index() : 0);
            long due = begin + TimeUnit.SECONDS.toNanos(step.at());
            TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
            await("timely deliveries before the fault", () -> publishing.isSteadySince(window.begin()));
            var _ = awaitAnswers(probe);
            recovery = injectAndRecover(step, window, publishing);
            recordDelays(step.fault(), awaitAnswers(probe));
            publishing.finish(0, TIMEOUT);
        } catch (MeasurementException e) {
            showMissing(window);
            throw e;
        }
        double seconds = window.seconds();
        boolean settled = load.awaitSettled(TIMEOUT);
        close(step, window, seconds, recovery);
        if (!settled) {
            throw timedOut("all QoS 1 and 2 messages to be acknowledged and delivered");
        }
        violated(step, presence.verify(PRESENCE_TIMEOUT));
    }

    /** Waits for the answers to the probe's requests so far, and returns the longest delays since the last call. */
    private static Map<String, Double> awaitAnswers(DelayProbe probe)
            throws MeasurementException, InterruptedException {
        long now = System.nanoTime();
        await("the deliveries, SUBACKs and events of the probe", () -> probe.isAnsweredUpTo(now));
        return probe.takeLongest();
    }

    private void recordDelays(Fault fault, Map<String, Double> longest) {
        Map<String, List<Double>> ofFault = delays.computeIfAbsent(fault, f -> new LinkedHashMap<>());
        longest.forEach((of, seconds) -> {
            ofFault.computeIfAbsent(of, o -> new ArrayList<>()).add(seconds);
            progress.line(String.format(Locale.ROOT, "    %s waited up to %.1f s", of, seconds));
        });
    }

    /**
     * Injects the step's fault, waits for the recovery, and returns the seconds from the start of the fault until then.
     */
    private double injectAndRecover(ScheduledFault step, FaultWindow window, PublishLoop publishing)
            throws MeasurementException, InterruptedException {
        counters.scrape(stack.edges());
        progress.line(String.format(Locale.ROOT, "%2d  %s", step.number(), step.description()));
        long then = System.nanoTime();
        new FaultInjector(stack, roaming, presence, counters).inject(step, window);
        double recovery = (awaitRecovery(publishing, "the fault") - then) / 1e9;
        if (step.fault() == Fault.BROKER) {
            String line = String.format(
                    Locale.ROOT,
                    "killed %s: recovered without it after %.1f s",
                    stack.kafka().lastKill(),
                    recovery);
            result.note(line);
            progress.line("    " + line);
            stack.kafka().startAll();
            awaitRecovery(publishing, "the broker's return");
        }
        return recovery;
    }

    /**
     * Waits until all processes are ready and no delivery is late.
     *
     * @param from the event that the stack recovers from, for the message after a timeout
     * @return the {@link System#nanoTime} since which both conditions have held
     */
    private long awaitRecovery(PublishLoop publishing, String from) throws MeasurementException, InterruptedException {
        await("all processes to be ready after " + from, () -> stack.problem().isEmpty());
        long ready = System.nanoTime();
        await("timely deliveries after " + from, () -> publishing.isSteadySince(ready));
        return Math.max(ready, publishing.lastLate());
    }

    private void close(ScheduledFault step, FaultWindow window, double seconds, double recovery)
            throws InterruptedException {
        counters.scrape(stack.edges());
        Map<DropCounters.Drop, Long> counted = counters.sums();
        Map<DropCounters.Drop, Long> inWindow = new HashMap<>(counted);
        countedBefore.forEach((drop, count) -> inWindow.merge(drop, -count, Long::sum));
        countedBefore = counted;
        List<QosTotals> perQos = window.close(inWindow, window.missingQos0(roaming::wasInFlight));
        recoveries.computeIfAbsent(step.fault(), f -> new ArrayList<>()).add(recovery);
        progress.line(String.format(Locale.ROOT, "    all processes ready and timely after %.1f s", recovery));
        List<String> lines = new ArrayList<>(window.violations());
        for (QosTotals totals : perQos) {
            double perSecond = (totals.expected() + totals.inDoubt()) / seconds;
            long bound = Math.round(perSecond * IN_DOUBT_SECONDS / ChaosStack.EDGES);
            sums.set(totals.qos(), sums.get(totals.qos()).plus(totals));
            progress.line("    " + totals);
            lines.addAll(totals.violations(step.fault(), bound));
        }
        showMissing(window);
        violated(step, lines);
    }

    private void showMissing(FaultWindow window) {
        window.missed().stream().limit(LINES_SHOWN).forEach(line -> progress.line("    missing: " + line));
    }

    private void violated(ScheduledFault step, List<String> lines) {
        lines.stream().limit(LINES_SHOWN).forEach(line -> progress.line("    VIOLATION: " + line));
        lines.forEach(line -> violations.add("step " + step.number() + ", " + step.description() + ": " + line));
    }

    private void report(double seconds) {
        for (QosTotals totals : sums) {
            result.note(totals.toString());
        }
        result.note(
                load.lateCopies()
                        + " copies arrived after their fault window was closed, of publications in doubt or counted as dropped");
        violations.stream().limit(2L * LINES_SHOWN).forEach(line -> result.note("VIOLATION: " + line));
        result.figure(Measurement.single("run", "s", seconds))
                .figure(Measurement.single("publications", "", load.published()));
        delays.forEach((fault, ofFault) -> ofFault.forEach(
                (of, times) -> result.figure(new Measurement(fault + ", longest delay of " + of, "s", times))));
        recoveries.forEach(
                (fault, times) -> result.figure(new Measurement(fault + ", until all are ready again", "s", times)));
        for (QosTotals totals : sums) {
            String name = "QoS " + totals.qos();
            totals.dropped().forEach((reason, count) -> result.figure(copies(name + ", dropped: " + reason, count)));
            result.figure(copies(name + ", plain messages delivered", load.plainCopies(totals.qos())))
                    .figure(copies(name + ", in doubt", totals.inDoubt()))
                    .figure(copies(
                            name + ", duplicates, redelivered",
                            totals.duplicates().redelivered()))
                    .figure(copies(
                            name + ", duplicates, accepted twice",
                            totals.duplicates().acceptedTwice()))
                    .invariant(
                            name + ": delivered + dropped",
                            totals.expected(),
                            totals.delivered() + totals.totalDropped());
        }
        presence.report(result);
        reportMoves(roaming.moves());
        long lateDuplicates = load.lateDuplicates(2);
        result.invariant("QoS 2: duplicates after the fault window was closed", 0, lateDuplicates)
                .invariant("sessions lost", 0, roaming.sessionsLost())
                .invariant("guarantee violations", 0, violations.size());
    }

    private void reportMoves(List<RoamingClients.Move> moves) {
        moves.stream()
                .collect(Collectors.groupingBy(RoamingClients.Move::fromKilledEdge, TreeMap::new, Collectors.toList()))
                .forEach((killed, these) -> result.figure(Measurement.each(
                        "move from a " + (killed ? "killed" : "living") + " edge, until CONNACK",
                        "ms",
                        these,
                        RoamingClients.Move::millis)));
        result.invariant(
                "moves with Session Present 1",
                moves.size(),
                moves.stream().filter(RoamingClients.Move::sessionPresent).count());
    }

    private static Measurement copies(String of, long count) {
        return Measurement.single(of, "copies", (double) count);
    }

    private interface Condition {
        boolean holds() throws InterruptedException;
    }

    private static void await(String what, Condition condition) throws MeasurementException, InterruptedException {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.holds()) {
            if (System.nanoTime() - end > 0) {
                throw timedOut(what);
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    private static MeasurementException timedOut(String what) {
        return new MeasurementException("Timed out after " + TIMEOUT.toSeconds() + " s waiting for " + what);
    }
}
