package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.city.SeededCity;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects one {@link FailoverFault} after another into routers and a Kafka broker that run as separate processes. No
 * fault may cause a loss, a reordering or a duplicate. Routing must resume soon after the session timeout, which counts
 * from the broker's return if the broker was down.
 *
 * <p>By default, the test picks one random fault, with two routers and 1,000 publications a second. With
 * {@code -Dhereabouts.failover.long=true}, it runs all faults, with three routers, 5,000 publications a second, the
 * default session timeout and a million pairs of neighborhood and entity.
 */
@Tag("chaos")
class FailoverIT {

    private static final long SEED = Long.getLong("hereabouts.failover.seed", new Random().nextLong());
    private static final boolean LONG = Boolean.getBoolean("hereabouts.failover.long");
    private static final int ROUTERS = Integer.getInteger("hereabouts.failover.routers", LONG ? 3 : 2);
    private static final int FAULTS = Integer.getInteger("hereabouts.failover.faults", LONG ? 7 : 1);
    private static final int IDLE_NEIGHBORHOODS = LONG ? 7_300 : 0;
    private static final double PAIRS = LONG ? 1_000_000 : 0;
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(LONG ? 10 : 3);

    /**
     * The time limit until clients receive from every partition again. The short form runs beside other tests, so its
     * limit only detects hangs.
     */
    private static final Duration RECOVERY = SESSION_TIMEOUT.plusSeconds(LONG ? 5 : 40);

    /**
     * The time limit until clients have received the backlog. It is generous because two cores that also generate the
     * load catch up slowly.
     */
    private static final Duration CAUGHT_UP = SESSION_TIMEOUT.plusSeconds(LONG ? 15 : 40);

    private static final int PUBLISHERS = 20;
    private static final int PER_SECOND = Integer.getInteger("hereabouts.failover.rate", LONG ? 5_000 : 1_000);
    private static final double LEAST_PER_SECOND = LONG ? 0.95 * PER_SECOND : 0;

    @TempDir
    Path directory;

    private final SeededCity city = SeededCity.generate(11, 10);
    private final MeterRegistry metrics = new SimpleMeterRegistry();

    @Test
    void shouldKeepAllGuaranteesThroughRouterAndBrokerFaults() throws Exception {
        System.out.println("FailoverIT: random seed " + SEED);
        Random random = new Random(SEED);
        List<FailoverFault> faults = new ArrayList<>(List.of(FailoverFault.values()));
        Collections.shuffle(faults, random);
        try (RestartableKafka kafka = new RestartableKafka(directory.resolve("kafka"), ROUTERS);
                CityEdges edges = CityEdges.start(kafka.bootstrapServers(), city, UnaryOperator.identity(), metrics);
                RouterFleet routers = RouterFleet.start(kafka.proxies(), settings())) {
            int[] ports = {edges.eastPort(), edges.westPort()};
            long start = System.nanoTime();
            try (IdleNeighborhoods idle = new IdleNeighborhoods(city, IDLE_NEIGHBORHOODS, ports);
                    CityLoad load = load(kafka.bootstrapServers(), ports)) {
                // The test waits because routers update this metric only every few seconds.
                await().atMost(Duration.ofMinutes(1)).until(() -> routers.pairs() >= PAIRS);
                System.out.printf(
                        "fail-over: %d routers, %d neighborhoods beside those of the load, %.0f pairs, in %.1f s%n",
                        ROUTERS, idle.neighborhoods(), routers.pairs(), (System.nanoTime() - start) / 1e9);
                SoftAssertions times = new SoftAssertions();
                for (FailoverFault fault : faults.subList(0, Math.min(FAULTS, faults.size()))) {
                    check(fault, random.nextInt(ROUTERS), kafka, routers, load, times);
                }
                times.assertAll();
            }
        }
    }

    private void check(
            FailoverFault fault,
            int victim,
            RestartableKafka kafka,
            RouterFleet routers,
            CityLoad load,
            SoftAssertions times)
            throws Exception {
        LoadRun run = load.begin(PER_SECOND);
        Duration outage;
        try {
            run.awaitSent(PER_SECOND);
            outage = fault.inject(kafka, routers, victim, run);
            routers.awaitReady();
            run.awaitSteady();
        } catch (Exception | AssertionError e) {
            run.abandon();
            throw e;
        }
        Duration late = run.longestLate();
        Duration gap = run.longestGap();
        LoadRun.Outcome outcome = run.finish(0);
        System.out.printf(
                "fail-over, %s of router %d: late for %.1f s, longest gap %.1f s, no broker for %.1f s; %s,"
                        + " duplicates %d, %.0f sent a second%n",
                fault,
                victim,
                late.toMillis() / 1e3,
                gap.toMillis() / 1e3,
                outage.toMillis() / 1e3,
                outcome.totals(),
                outcome.duplicates(),
                outcome.rate());
        times.assertThat(gap).as("%s: gap", fault).isLessThanOrEqualTo(RECOVERY.plus(outage));
        // In a rolling restart, the delays add up, because a router restarts before the previous backlog has been
        // cleared.
        int inARow = fault == FailoverFault.ROLLING_RESTART ? ROUTERS : 1;
        times.assertThat(late)
                .as("%s: late", fault)
                .isLessThanOrEqualTo(CAUGHT_UP.multipliedBy(inARow).plus(outage));
        outcome.assertComplete();
        if (!fault.stopsPublishers()) {
            assertThat(outcome.inDoubt()).isZero();
            times.assertThat(outcome.rate()).as("%s: rate", fault).isGreaterThan(LEAST_PER_SECOND);
        }
    }

    /**
     * Creates the workload. One in twenty publications is sent over MQTT at QoS 2, and the others are written directly
     * to Kafka.
     */
    private CityLoad load(String kafka, int[] ports) throws Exception {
        KafkaPublications direct = new KafkaPublications(KafkaConnection.to(kafka), CityEdges.TOPICS);
        List<Publisher> publishers = new ArrayList<>();
        publishers.add(Publisher.mqtt(ports[0], CityLoad.publisher(0), 2));
        for (int p = 1; p < PUBLISHERS; p++) {
            publishers.add(Publisher.direct(direct, CityLoad.publisher(p)));
        }
        return new CityLoad(city, CityClients.Weight.LIGHT, SEED, ports, publishers, () -> CityLoad.drops(metrics));
    }

    private Map<String, String> settings() {
        return Map.of(
                "router.commit-interval",
                "200ms",
                "router.session-timeout",
                SESSION_TIMEOUT.toSeconds() + "s",
                "data",
                directory.resolve("routers").toString());
    }
}
