package io.hereabouts.perf.world;

import io.hereabouts.cli.launcher.WorldTarget;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.GridWorld;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.world.WorldUnavailableException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Measures the cost of a change of the world model while many neighborhoods are subscribed.
 *
 * <p>In each change, a road moves from one zone to another while its state is published every millisecond. The run
 * counts the neighborhoods that are resolved again, and measures the time from the commit to the first delivery through
 * the new zone's neighborhood. The baselines are the time of one resolution, and of a delivery while nothing changes.
 *
 * <p>A publication before the change must arrive through the old neighborhood, and one after the change through the new
 * neighborhood. In between, it may arrive through either, both or neither, because each neighborhood is updated
 * independently.
 */
final class ChangeRun implements AutoCloseable {

    private static final String TOPIC = "state";
    private static final int SUBSCRIBERS = 10;
    private static final long ARRIVAL_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final double MAX_AFFECTED = 4;

    private final int neighborhoods;
    private final int changes;
    private final Progress progress;
    private final GridWorld world;
    private final MeterRegistry meters;
    private final Arrivals arrivals = new Arrivals();
    private final List<MqttTestClient> clients = new ArrayList<>();
    private int published;
    private int probes;
    private int probesDelivered;
    private int refused;

    /**
     * Creates a run for a stack that is already running.
     *
     * @param world the stack's world model
     * @param meters the registry to which the stack reports its metrics
     * @param changes the number of changes in each round
     */
    ChangeRun(GridWorld world, MeterRegistry meters, int neighborhoods, int changes, Progress progress) {
        this.world = world;
        this.meters = meters;
        this.neighborhoods = neighborhoods;
        this.changes = changes;
        this.progress = progress;
    }

    void measure(MqttAddress edge, WorldTarget target, int roundCount, Result.Builder result)
            throws MeasurementException, InterruptedException, WorldUnavailableException {
        subscribe(edge);
        MqttTestClient publisher = MqttClients.connect(edge, "perf-publisher", message -> {});
        clients.add(publisher);
        List<Round> rounds = new ArrayList<>();
        for (int r = 0; r <= roundCount; r++) {
            Round round = round(publisher, target);
            progress.line(String.format(
                    Locale.ROOT,
                    "%s: first delivery by the new set after p50 %.2f ms",
                    Progress.round(r, roundCount),
                    millis(round.switches, 50)));
            if (r > 0) {
                rounds.add(round);
            }
        }
        report(rounds, result);
    }

    /**
     * The measurements of one round. {@code switches} has the microseconds from a commit to the first delivery through
     * the new neighborhood, and {@code quiet} those of a delivery while nothing changes. The other fields are means.
     */
    private static final class Round {
        final Histogram switches = new Histogram(3);
        final Histogram quiet = new Histogram(3);
        double examined;
        double affected;
        double examineMillis;
        double resolutionMillis;
    }

    private void subscribe(MqttAddress edge) throws MeasurementException, InterruptedException {
        progress.line("subscribing to " + neighborhoods + " neighborhoods");
        long begin = System.nanoTime();
        ExecutorService threads = Executors.newFixedThreadPool(SUBSCRIBERS);
        try {
            List<Future<Integer>> shares = new ArrayList<>();
            for (int s = 0; s < SUBSCRIBERS; s++) {
                MqttTestClient client = MqttClients.connect(edge, "perf-subscriber-" + s, arrivals::received);
                clients.add(client);
                int first = s;
                shares.add(threads.submit(() -> subscribe(client, first)));
            }
            for (Future<Integer> share : shares) {
                refused += share.get();
            }
        } catch (ExecutionException e) {
            throw new MeasurementException("cannot subscribe", e.getCause() == null ? e : e.getCause());
        } finally {
            threads.shutdownNow();
        }
        progress.line(String.format(Locale.ROOT, "subscribed after %.1f s", (System.nanoTime() - begin) / 1e9));
    }

    /**
     * Subscribes a client to its share of the zones, beginning with zone {@code first}. Returns the number of refusals.
     */
    private int subscribe(MqttTestClient client, int first) throws MeasurementException, InterruptedException {
        int refusals = 0;
        for (int zone = first; zone < neighborhoods; zone += SUBSCRIBERS) {
            refusals +=
                    MqttClients.await("subscribe", client.subscribeAsync(TOPIC, 1, world.descriptor(zone), name(zone)))
                                    .refused()
                            ? 1
                            : 0;
        }
        return refusals;
    }

    private Round round(MqttTestClient publisher, WorldTarget target)
            throws MeasurementException, InterruptedException, WorldUnavailableException {
        Round round = new Round();
        double spared = count("unaffected");
        double affected = count("affected");
        Timer examinations = meters.timer("hereabouts.resolver.world.changes");
        Timer resolutions = meters.timer("hereabouts.resolver.resolutions", "outcome", "resolved");
        double examineMillis = examinations.totalTime(TimeUnit.MILLISECONDS);
        double resolutionMillis = resolutions.totalTime(TimeUnit.MILLISECONDS);
        long resolved = resolutions.count();
        for (int c = 0; c < changes; c++) {
            change(publisher, target, round);
        }

        round.affected = (count("affected") - affected) / changes;
        round.examined = (count("unaffected") - spared) / changes + round.affected;
        round.examineMillis = (examinations.totalTime(TimeUnit.MILLISECONDS) - examineMillis) / changes;
        round.resolutionMillis = (resolutions.totalTime(TimeUnit.MILLISECONDS) - resolutionMillis)
                / Math.max(1, resolutions.count() - resolved);
        return round;
    }

    private void change(MqttTestClient publisher, WorldTarget target, Round round)
            throws MeasurementException, InterruptedException, WorldUnavailableException {
        int road = world.someRoad();
        arrivals.watch(name(world.zoneOf(road)));
        long sent = System.nanoTime();
        verifyDelivery(publisher, road);
        round.quiet.recordValue((arrivals.lastAt() - sent) / 1_000);

        target.upsert(world.move(road));
        arrivals.watch(name(world.zoneOf(road)));
        target.finish();
        long committed = System.nanoTime();
        while (!arrivals.any()) {
            publish(publisher, road);
            if (System.nanoTime() - committed > ARRIVAL_NANOS) {
                throw new MeasurementException(
                        "no delivery by the new neighborhood within 30 s of a change of the world");
            }
            TimeUnit.MILLISECONDS.sleep(1);
        }
        round.switches.recordValue(Math.max(0, arrivals.firstAt() - committed) / 1_000);
        verifyDelivery(publisher, road);
    }

    /**
     * Publishes one message about the road, and counts whether it arrives through the neighborhood that is being
     * watched.
     */
    private void verifyDelivery(MqttTestClient publisher, int road) throws InterruptedException {
        int number = publish(publisher, road);
        probes++;
        probesDelivered += arrivals.await(number, ARRIVAL_NANOS) ? 1 : 0;
    }

    private int publish(MqttTestClient publisher, int road) {
        int number = published++;
        var unused = publisher.publishAsync(TOPIC, 1, String.valueOf(number), world.id(road));
        return number;
    }

    private void report(List<Round> rounds, Result.Builder result) {
        Measurement switches = Measurement.each(
                "commit to first delivery by the new set: p50", "ms", rounds, r -> millis(r.switches, 50));
        Measurement resolution = Measurement.each("one resolution", "ms", rounds, r -> r.resolutionMillis);
        Measurement quiet =
                Measurement.each("a delivery while nothing changes: p50", "ms", rounds, r -> millis(r.quiet, 50));
        Measurement affected = Measurement.each("neighborhoods resolved again per change", "", rounds, r -> r.affected);
        result.note("a stack in this process, its world in memory; one road moves in each change")
                .figure(Measurement.each("neighborhoods examined per change", "", rounds, r -> r.examined))
                .figure(affected)
                .figure(Measurement.each("time to examine them", "ms", rounds, r -> r.examineMillis))
                .figure(resolution)
                .figure(quiet)
                .figure(switches)
                .figure(Measurement.each(
                        "commit to first delivery by the new set: p99", "ms", rounds, r -> millis(r.switches, 99)))
                .figure(Measurement.ratio("commit to first delivery, ÷ one resolution", switches, resolution))
                .figure(Measurement.ratio("commit to first delivery, ÷ a delivery", switches, quiet))
                .target(Target.atMost(MAX_AFFECTED, affected))
                .invariant("neighborhoods refused", 0, refused)
                .invariant("publications before and after a change", probes, probesDelivered);
    }

    private double count(String outcome) {
        Counter counter = meters.find("hereabouts.resolver.footprints")
                .tag("outcome", outcome)
                .counter();
        return counter == null ? 0 : counter.count();
    }

    private static String name(int zone) {
        return "n" + zone;
    }

    private static double millis(Histogram micros, double percentile) {
        return micros.getValueAtPercentile(percentile) / 1e3;
    }

    @Override
    public void close() {
        clients.forEach(MqttTestClient::close);
    }
}
