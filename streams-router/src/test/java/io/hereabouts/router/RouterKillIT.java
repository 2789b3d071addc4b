package io.hereabouts.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.process.ChildProcess;
import java.time.Duration;
import java.util.Random;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Kills router processes (SIGKILL) at random moments around a commit, after an interest was reported as applied. A
 * control experiment does the same without the initial load of {@code filters}. It must miss deliveries, which shows
 * that these kills can reveal a miss.
 */
class RouterKillIT {

    private static final int KILLS = Integer.getInteger("hereabouts.router.kills", 6);
    private static final int CONTROL_KILLS = 3;
    private static final int CONTROL_ATTEMPTS = 5;
    private static final int CHECK_EVERY = 10;

    private static TestKafka broker;
    private static KafkaConnection kafka;

    @BeforeAll
    static void start() {
        broker = TestKafka.shared();
        kafka = KafkaConnection.to(broker.bootstrapServers());
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @Test
    void shouldMissNothingThatWasReportedAsApplied() throws Exception {
        try (RandomWorkload workload = run("kill.", KILLS, true)) {
            System.out.println("RouterKillIT: kills " + KILLS + ", " + workload.stats());
            assertThat(workload.missed()).isEmpty();
            workload.assertNothingOutsideFilters();
        }
    }

    @Test
    @Tag("chaos")
    void shouldMissWithoutTheLoad() throws Exception {
        int missed = 0;
        // The control is repeated because only about one kill in two causes a miss, so all kills of a run may be
        // harmless.
        for (int attempt = 1; attempt <= CONTROL_ATTEMPTS && missed == 0; attempt++) {
            try (RandomWorkload workload = run("control" + attempt + ".", CONTROL_KILLS, false)) {
                System.out.println(
                        "RouterKillIT control, load switched off: kills " + CONTROL_KILLS + ", " + workload.stats());
                missed = workload.missed().size();
            }
        }
        assertThat(missed).isPositive();
    }

    private static RandomWorkload run(String prefix, int kills, boolean loads) throws Exception {
        long seed = Long.getLong("hereabouts.router.seed", new Random().nextLong());
        System.out.println("RouterKillIT: random seed " + seed);
        TopicCatalogue topics = new TopicCatalogue(broker.prefix() + prefix, 4, (short) 1, Duration.ofHours(1));
        RandomWorkload workload = new RandomWorkload(kafka, topics, seed);
        ChildProcess router = RouterMain.prepare(kafka, topics, loads);
        ChildProcess next = RouterMain.prepare(kafka, topics, loads);
        try {
            router.sendLine();
            for (int kill = 0; kill < kills; kill++) {
                if (kill % 3 == 1) {
                    workload.replaceNeighborhood();
                }
                if (kill % 3 == 2) {
                    workload.removeNeighborhood();
                }
                workload.addNeighborhood();
                workload.publishSome();
                workload.pause(400);
                router.kill();
                workload.routerWasKilled();
                workload.publishSome();
                router = next;
                router.sendLine();
                next = RouterMain.prepare(kafka, topics, loads);
                if (loads && kill % CHECK_EVERY == CHECK_EVERY - 1) {
                    workload.awaitRouted();
                    System.out.println("RouterKillIT: kills " + (kill + 1) + ", " + workload.stats());
                    assertThat(workload.missed()).isEmpty();
                }
            }
            router.awaitReady();
            workload.publishSome();
            workload.awaitRouted();
            return workload;
        } catch (ConditionTimeoutException e) {
            router.dumpThreads();
            throw e;
        } finally {
            router.close();
            next.close();
        }
    }
}
