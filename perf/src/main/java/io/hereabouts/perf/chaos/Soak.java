package io.hereabouts.perf.chaos;

import io.hereabouts.perf.harness.Limit;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.runtime.ops.CacheBounds;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.guarantee.PublishLoop;
import io.hereabouts.testkit.process.Http;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;

/**
 * The soak run, which looks for leaks. It runs the load of the chaos test, a {@link Churn}, a {@link RetainedChurn} and
 * {@link FleetRules} against processes that are restarted only at the end.
 *
 * <p>Every 30 s, the run changes the rules, checks the delivery accounting and samples each {@link Resource}. QoS 0 is
 * left out of the accounting, because the edges' drop counters also include the clients of the churn.
 */
final class Soak {

    private static final Duration PERIOD = Duration.ofSeconds(30);
    private static final int FIXES_PER_SECOND = 5;
    private static final int MOVES_PER_PERIOD = 4;
    private static final int LINES_SHOWN = 20;

    /**
     * The largest share of the 30 s periods in which the churn may complete no round, as can happen on a busy machine.
     * Without this limit, a run whose churn has stalled would level off and pass.
     */
    private static final double MAX_IDLE_PERCENT = 5;

    /** With fewer rounds of the churn, the caches do not fill in the first third, and a leak may stay unnoticed. */
    private static final int MIN_ROUNDS = 3_000;

    private static final Map<String, String> BROKER_SETTINGS = Map.of(
            "log.roll.ms", "60000",
            "log.retention.check.interval.ms", "10000");

    /**
     * Settings that shorten retention and compaction from days to minutes, so that Kafka's disk usage can level off
     * within the run.
     */
    private static final Map<String, String> TOPIC_SETTINGS = Map.of(
            TopicConfig.SEGMENT_MS_CONFIG, "60000",
            TopicConfig.RETENTION_MS_CONFIG, "600000",
            TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG, "120000",
            TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG, "180000",
            TopicConfig.DELETE_RETENTION_MS_CONFIG, "120000");

    /**
     * Settings that avoid late steps in the heap. A router compacts the index of a partition only at 128 KiB of
     * garbage, which fewer partitions reach sooner. A producer keeps as many batches as it has ever needed at once.
     */
    private static final Map<String, String> SETTINGS =
            Map.of("topics.partitions", "4", "kafka.settings.producer.batch.size", "4096");

    /** Options that let the caches fill within minutes, and keep softly reachable objects out of the samples. */
    private static final List<String> JVM_OPTIONS =
            List.of("-D" + CacheBounds.PROPERTY + "=32768", "-XX:SoftRefLRUPolicyMSPerMB=0");

    private final ChaosStack stack;
    private final RoamingClients roaming;
    private final ChaosLoad load;
    private final int rate;
    private final Churn churn;
    private final Progress progress;
    private final ResourceSamples samples = new ResourceSamples();
    private final Map<Integer, QosTotals> sums = new TreeMap<>();
    private final List<String> violations = new ArrayList<>();
    private final List<Long> churnRounds = new ArrayList<>();

    private Soak(ChaosStack stack, RoamingClients roaming, ChaosLoad load, int rate, Churn churn, Progress progress) {
        this.stack = stack;
        this.roaming = roaming;
        this.load = load;
        this.rate = rate;
        this.churn = churn;
        this.progress = progress;
    }

    /**
     * Starts a stack, keeps it under load for the duration, adds figures, invariants and limits to the result, and
     * stops the stack.
     *
     * @param rate publications per second
     * @throws MeasurementException if a process or a client cannot be started
     */
    static void run(Duration duration, long seed, int rate, int brokers, Progress progress, Result.Builder result)
            throws MeasurementException, InterruptedException {
        SeededCity city = SeededCity.generate(seed, ChaosTest.CITY_SIZE);
        var layout = new ChaosStack.Layout(brokers, false, false, BROKER_SETTINGS, SETTINGS, JVM_OPTIONS);
        try (ChaosStack stack = ChaosStack.start(city, layout, progress)) {
            Http console = stack.startTrackerAndConsole();
            try (RetainedChurn retained = new RetainedChurn(stack, console)) {
                try (RoamingClients roaming = new RoamingClients(stack.addresses(), seed);
                        ChaosLoad load = ChaosLoad.open(city, seed, roaming);
                        FleetRules rules = new FleetRules(stack, console, city);
                        FleetCheck fleet = new FleetCheck(city, seed, rules::expect);
                        Churn churn = new Churn(stack, city, seed)) {
                    rules.start();
                    shortenRetention(stack.kafka().admin());
                    retained.start();
                    fleet.start(city, roaming, FIXES_PER_SECOND);
                    churn.start();
                    new Soak(stack, roaming, load, rate, churn, progress).run(duration, fleet, rules, result);
                }
                restart(stack, retained, progress, result);
            }
        }
    }

    /** Checks that all processes start again on the same heaps, and then have exactly the messages that are live. */
    private static void restart(ChaosStack stack, RetainedChurn retained, Progress progress, Result.Builder result)
            throws InterruptedException {
        int restarts = 0;
        try {
            retained.finish(result);
            retained.verify("before the restart", result);
            progress.line("restarting all processes");
            long begin = System.nanoTime();
            stack.restartAll();
            result.figure(Measurement.single("restart", "s", (System.nanoTime() - begin) / 1e9));
            retained.replaceHalfOfTheFeed();
            retained.verify("after the restart", result);
            restarts++;
        } catch (MeasurementException e) {
            result.note("VIOLATION: " + e.getMessage());
        }
        result.invariant("restarts on the same heap", 1, restarts);
    }

    private static void shortenRetention(Admin admin) throws MeasurementException, InterruptedException {
        List<AlterConfigOp> changes = TOPIC_SETTINGS.entrySet().stream()
                .map(it -> new AlterConfigOp(new ConfigEntry(it.getKey(), it.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        try {
            admin.incrementalAlterConfigs(admin.listTopics().names().get().stream()
                            .collect(Collectors.toMap(
                                    topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic), topic -> changes)))
                    .all()
                    .get();
        } catch (ExecutionException e) {
            throw new MeasurementException("cannot shorten the retention of the Kafka topics", e);
        }
    }

    private void run(Duration duration, FleetCheck fleet, FleetRules rules, Result.Builder result)
            throws InterruptedException {
        progress.line("minute, then of each process: heap in MiB/threads/file handles/disk in MiB");
        long begin = System.nanoTime();
        try {
            while (System.nanoTime() - begin < duration.toNanos()) {
                rules.change();
                period();
                double minute = (System.nanoTime() - begin) / 60e9;
                progress.line(String.format(Locale.ROOT, "%5.1f  %s", minute, samples.take(stack, minute)));
            }
        } catch (MeasurementException e) {
            // The result is still reported, because the samples so far may show the cause.
            violated("given up: " + e.getMessage());
        }
        fleet.finish(ChaosTest.TIMEOUT, result);
        rules.finish(ChaosTest.TIMEOUT, result);
        result.figure(Measurement.single("run", "s", (System.nanoTime() - begin) / 1e9));
        report(result);
    }

    private void period() throws MeasurementException, InterruptedException {
        long roundsBefore = churn.rounds();
        FaultWindow window = load.nextWindow();
        try (PublishLoop publishing = load.startPublishing(rate)) {
            roaming.moveAtRandom(MOVES_PER_PERIOD);
            TimeUnit.NANOSECONDS.sleep(window.begin() + PERIOD.toNanos() - System.nanoTime());
            publishing.finish(0, ChaosTest.TIMEOUT);
        }
        boolean settled = load.awaitSettled(ChaosTest.TIMEOUT);
        churnRounds.add(churn.rounds() - roundsBefore);
        window.violations().forEach(this::violated);
        for (QosTotals totals : window.close(Map.of(), 0)) {
            if (totals.qos() > 0) {
                sums.merge(totals.qos(), totals, QosTotals::plus);
                totals.violations(Fault.MOVE, 0).forEach(this::violated);
            }
        }
        if (!settled) {
            throw new MeasurementException("not all QoS 1 and 2 messages were acknowledged and delivered within "
                    + ChaosTest.TIMEOUT.toSeconds() + " s: " + stack.problem().orElse("all processes are ready"));
        }
    }

    private void violated(String line) {
        if (violations.size() < LINES_SHOWN) {
            progress.line("    VIOLATION: " + line);
        }
        violations.add(line);
    }

    private void report(Result.Builder result) {
        sums.forEach((qos, totals) -> result.note(totals.toString())
                .invariant("QoS " + qos + ": delivered", totals.expected(), totals.delivered()));
        violations.stream().limit(LINES_SHOWN).forEach(line -> result.note("VIOLATION: " + line));
        result.figure(Measurement.single("publications", "", load.published()))
                .invariant("QoS 2: duplicates after the period was closed", 0, load.lateDuplicates(2))
                .invariant("sessions lost", 0, roaming.sessionsLost())
                .invariant("guarantee violations", 0, violations.size());
        churn.report(result);
        double idle = churnRounds.stream()
                .mapToDouble(rounds -> rounds == 0 ? 100 : 0)
                .average()
                .orElse(100);
        result.limit(new Limit("periods without churn", "%", MAX_IDLE_PERCENT, idle));
        double missing = (double) Math.max(0, MIN_ROUNDS - churn.rounds());
        result.limit(new Limit("rounds missing for a conclusive run", "", 0, missing));
        samples.report(result);
    }
}
