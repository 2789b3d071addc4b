package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.process.ChildProcess;
import java.time.Duration;

/** A fault of a router or of the broker, and its end: afterwards all processes recover by themselves. */
enum FailoverFault {
    /** SIGKILL to a router; another is put in its place when its partitions have moved. */
    KILL {
        @Override
        Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception {
            routers.process(victim).kill();
            run.awaitSteady();
            routers.replace(victim);
            return Duration.ZERO;
        }
    },

    /** SIGSTOP, and SIGCONT when the partitions have moved. */
    PAUSE {
        @Override
        Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception {
            routers.process(victim).pause();
            run.awaitSteady();
            routers.process(victim).resume();
            return Duration.ZERO;
        }
    },

    /** A router's connections to the broker break and cannot be made, until the partitions have moved. */
    CUT {
        @Override
        Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception {
            routers.proxy(victim).cut();
            run.awaitSteady();
            routers.proxy(victim).restore();
            return Duration.ZERO;
        }
    },

    /** A router's packets are lost, both ways, until the partitions have moved; then those that were under way arrive. */
    BLACKHOLE {
        @Override
        Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception {
            routers.proxy(victim).blackhole();
            run.awaitSteady();
            routers.proxy(victim).restore();
            return Duration.ZERO;
        }
    },

    /** SIGTERM to one router after the other, each replaced before the next. */
    ROLLING_RESTART {
        @Override
        Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception {
            for (int i = 0; i < routers.size(); i++) {
                int next = (victim + i) % routers.size();
                assertThat(routers.process(next).terminate(STOP)).isEqualTo(ChildProcess.SIGTERM_EXIT_CODE);
                routers.replace(next);
                routers.awaitReady();
            }
            return Duration.ZERO;
        }
    },

    /** SIGKILL to the broker, which starts again with what is on its disk. */
    BROKER_KILL {
        @Override
        Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception {
            long gone = System.nanoTime();
            kafka.process().kill();
            kafka.restart();
            return Duration.ofNanos(System.nanoTime() - gone);
        }
    },

    /** SIGTERM to the broker, and a new start. */
    BROKER_RESTART {
        @Override
        Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception {
            long gone = System.nanoTime();
            kafka.process().terminate(STOP);
            kafka.restart();
            return Duration.ofNanos(System.nanoTime() - gone);
        }
    };

    private static final Duration STOP = Duration.ofSeconds(60);

    /**
     * Injects the fault and removes it; the routers may not be ready yet when it returns.
     *
     * @param victim which router, where it is one
     * @return for how long there was no broker: nothing can be delivered meanwhile, whatever routers do
     */
    abstract Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception;

    /** Whether publishers notice it, so that some cannot know what became of their publications. */
    boolean stopsPublishers() {
        return this == BROKER_KILL || this == BROKER_RESTART;
    }
}
