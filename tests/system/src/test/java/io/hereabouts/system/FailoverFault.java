package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.process.ChildProcess;
import java.time.Duration;

/**
 * A temporary fault of a router or of the Kafka broker. After the fault has ended, all processes must recover by
 * themselves.
 */
enum FailoverFault {
    /** Kills a router with SIGKILL, and starts a replacement after its partitions have moved. */
    KILL {
        @Override
        Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception {
            routers.process(victim).kill();
            run.awaitDeliveries();
            routers.replace(victim);
            return Duration.ZERO;
        }
    },

    /** Pauses a router with SIGSTOP, and resumes it after its partitions have moved. */
    PAUSE {
        @Override
        Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception {
            routers.process(victim).pause();
            run.awaitDeliveries();
            routers.process(victim).resume();
            return Duration.ZERO;
        }
    },

    /** Cuts a router's connections to the broker, and refuses new ones until its partitions have moved. */
    CUT {
        @Override
        Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception {
            routers.proxy(victim).cut();
            run.awaitDeliveries();
            routers.proxy(victim).restore();
            return Duration.ZERO;
        }
    },

    /**
     * Blocks a router's traffic in both directions until its partitions have moved. The data in flight then arrives.
     */
    BLACKHOLE {
        @Override
        Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception {
            routers.proxy(victim).blackhole();
            run.awaitDeliveries();
            routers.proxy(victim).restore();
            return Duration.ZERO;
        }
    },

    /** Stops each router with SIGTERM, and replaces it before stopping the next. */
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

    /** Kills the broker with SIGKILL, and restarts it on the same data. */
    BROKER_KILL {
        @Override
        Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception {
            long gone = System.nanoTime();
            kafka.process().kill();
            kafka.restart();
            return Duration.ofNanos(System.nanoTime() - gone);
        }
    },

    /** Stops the broker with SIGTERM, and restarts it. */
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
     * Injects the fault and ends it. The routers may not be ready yet when this method returns.
     *
     * @param victim the index of the affected router, if the fault affects one
     * @return the time for which the broker was down, in which no router could deliver anything
     */
    abstract Duration inject(RestartableKafka kafka, RouterFleet routers, int victim, LoadRun run) throws Exception;

    /** Returns true if the fault also interrupts publishers, so that the outcome of some publications is in doubt. */
    boolean stopsPublishers() {
        return this == BROKER_KILL || this == BROKER_RESTART;
    }
}
