package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cluster.expansion.PartitionExpansion;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.city.SeededCity;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Injects one {@link FailoverFault} after another into routers and a Kafka broker that run as separate processes. No
 * fault may cause a loss, a reordering or a duplicate, or make a new subscription miss a message.
 *
 * <p>By default, there are two routers and 50 publications a second. With {@code -Dhereabouts.failover.long=true},
 * there are three routers, 5,000 publications a second and a million pairs of neighborhood and entity. Only this long
 * form has the machine to itself, so only this form checks how soon routing resumes.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FailoverIT {

    private static final long SEED = Long.getLong("hereabouts.failover.seed", new Random().nextLong());
    private static final boolean LONG = Boolean.getBoolean("hereabouts.failover.long");
    private static final SeededCity CITY = LONG ? SeededCity.generate(11, 10) : Cluster.CITY;
    private static final int PARTITIONS = LONG ? 12 : 4;
    private static final int ROUTERS = LONG ? 3 : 2;
    private static final int PER_SECOND = LONG ? 5_000 : 50;
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(LONG ? 10 : 3);

    /** The time limit until clients receive from every partition again, counted from the broker's return. */
    private static final Duration RECOVERY = SESSION_TIMEOUT.plusSeconds(5);

    /**
     * The time limit until clients have received the backlog. It is generous because two cores that also generate the
     * load catch up slowly.
     */
    private static final Duration CAUGHT_UP = SESSION_TIMEOUT.plusSeconds(15);

    private final Started started = new Started();
    private final Random random = new Random(SEED);

    private RestartableKafka kafka;
    private Cluster cluster;
    private RouterFleet routers;
    private int[] ports;
    private CityLoad load;
    private List<Publisher> mqttPublishers;
    private List<Publisher> publishers;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        System.out.println("FailoverIT: random seed " + SEED);
        kafka = started.add(new RestartableKafka(directory.resolve("kafka"), ROUTERS));
        cluster = started.add(
                new Cluster(directory, kafka.bootstrapServers(), TopicCatalogue.withPartitions(PARTITIONS)));
        routers = cluster.add(new RouterFleet(cluster, kafka.proxies(), SESSION_TIMEOUT));
        cluster.startResolver(cluster.newWorld(CITY));
        ports = new int[] {
            cluster.startEdge("east").port(), cluster.startEdge("west").port()
        };
        routers.awaitReady();
        CityClients.Weight weight = LONG ? CityClients.Weight.LIGHT : CityClients.Weight.FULL;
        load = cluster.add(new CityLoad(cluster, CITY, weight, SEED, ports, () -> CityLoad.drops(cluster.meters)));
        mqttPublishers = load.connectPublishers(ports);
        publishers = new ArrayList<>(mqttPublishers);
        if (LONG) {
            addLongLoad();
        }
    }

    /** Fills the routers' indexes, and adds publishers so that 19 in 20 publications are written directly to Kafka. */
    private void addLongLoad() {
        cluster.add(new IdleNeighborhoods(CITY, 7_300, ports));
        await().until(() -> routers.pairs() >= 1_000_000);
        KafkaPublications direct = cluster.add(new KafkaPublications(cluster.kafka, cluster.topics));
        while (publishers.size() < 20 * mqttPublishers.size()) {
            publishers.add(Publisher.direct(direct, CityLoad.publisher(publishers.size())));
        }
    }

    @AfterAll
    void stop() {
        started.close();
    }

    @Test
    @Order(1)
    void shouldKeepAllGuaranteesWhenARouterIsKilled() throws Exception {
        check(FailoverFault.KILL);
    }

    @Test
    @Order(2)
    void shouldKeepAllGuaranteesWhenKafkaIsKilled() throws Exception {
        check(FailoverFault.BROKER_KILL);
    }

    /** Returns the remaining faults in the long form, and otherwise one of them at random. */
    List<FailoverFault> otherFaults() {
        List<FailoverFault> faults =
                List.copyOf(EnumSet.complementOf(EnumSet.of(FailoverFault.KILL, FailoverFault.BROKER_KILL)));
        return LONG ? faults : List.of(faults.get(random.nextInt(faults.size())));
    }

    @ParameterizedTest
    @MethodSource("otherFaults")
    @Order(3)
    @Tag("chaos")
    void shouldKeepAllGuaranteesThroughOtherFaults(FailoverFault fault) throws Exception {
        check(fault);
    }

    @Test
    @Order(4)
    @Tag("chaos")
    void shouldKeepAllGuaranteesWhenARouterIsKilledDuringAPartitionExpansion() throws Exception {
        Consumer<String> killAtTheSwitch = step -> {
            if (step.contains("publications go there")) {
                routers.process(0).kill();
                routers.replace(0);
            }
        };
        try (LoadRun run = load.begin(Math.min(PER_SECOND, 1_000), mqttPublishers);
                PartitionExpansion expansion =
                        Wiring.of(cluster.settings()).expansion(Set.of(), Duration.ofMinutes(5), killAtTheSwitch)) {
            run.awaitDeliveries();

            expansion.to(PARTITIONS + 1);

            run.awaitDeliveries();
            LoadRun.Outcome outcome = run.finish(0);
            outcome.assertComplete();
            assertThat(outcome.inDoubt()).isZero();
            assertThat(expansion.now()).isEqualTo(Generations.only(new Generation(2, PARTITIONS + 1)));
        }
    }

    private void check(FailoverFault fault) throws Exception {
        int victim = random.nextInt(ROUTERS);
        routers.awaitPartitions(victim);
        try (LoadRun run = load.begin(PER_SECOND, publishers);
                SubackProbe probe = new SubackProbe(CITY, ports[0], ports[1])) {
            run.awaitDeliveries();

            Duration outage = fault.inject(kafka, routers, victim, run);

            routers.awaitReady();
            run.awaitDeliveries();
            probe.verify();
            if (LONG) {
                run.awaitSteady();
            }
            LoadRun.Outcome outcome = run.finish(0);
            System.out.printf(
                    "fail-over, %s of router %d: late for %s, longest gap %s, no broker for %s; %s%n",
                    fault, victim, run.longestLate(), run.longestGap(), outage, outcome);
            outcome.assertComplete();
            if (!fault.stopsPublishers()) {
                assertThat(outcome.inDoubt()).isZero();
            }
            if (LONG) {
                assertFastRecovery(fault, outage, run, outcome);
            }
        }
    }

    private static void assertFastRecovery(FailoverFault fault, Duration outage, LoadRun run, LoadRun.Outcome outcome) {
        assertThat(run.longestGap()).isLessThanOrEqualTo(RECOVERY.plus(outage));
        // In a rolling restart, the delays add up, because a router restarts before the previous backlog has been
        // cleared.
        int inARow = fault == FailoverFault.ROLLING_RESTART ? ROUTERS : 1;
        assertThat(run.longestLate())
                .isLessThanOrEqualTo(CAUGHT_UP.multipliedBy(inARow).plus(outage));
        if (!fault.stopsPublishers()) {
            assertThat(outcome.rate()).isGreaterThan(0.95 * PER_SECOND);
        }
    }
}
