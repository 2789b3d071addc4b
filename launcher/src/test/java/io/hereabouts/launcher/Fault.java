package io.hereabouts.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.process.ChildProcess;
import java.time.Duration;

/** What can happen to routers and their broker, and the end of it: afterwards all processes work again, of themselves. */
enum Fault {
    /** SIGKILL to a router; another is put in its place when its partitions have moved. */
    KILL {
        @Override
        Duration happen(RestartableKafka kafka, RouterFleet routers, int victim, Round round) throws Exception {
            routers.process(victim).kill();
            round.awaitCalm();
            routers.replace(victim);
            return Duration.ZERO;
        }
    },

    /** SIGSTOP, and SIGCONT when the partitions have moved. */
    STALL {
        @Override
        Duration happen(RestartableKafka kafka, RouterFleet routers, int victim, Round round) throws Exception {
            routers.process(victim).pause();
            round.awaitCalm();
            routers.process(victim).resume();
            return Duration.ZERO;
        }
    },

    /** A router's connections to the broker break and cannot be made, until the partitions have moved. */
    CUT {
        @Override
        Duration happen(RestartableKafka kafka, RouterFleet routers, int victim, Round round) throws Exception {
            routers.line(victim).cut();
            round.awaitCalm();
            routers.line(victim).restore();
            return Duration.ZERO;
        }
    },

    /** A router's packets are lost, both ways, until the partitions have moved; then those that were under way arrive. */
    SILENCE {
        @Override
        Duration happen(RestartableKafka kafka, RouterFleet routers, int victim, Round round) throws Exception {
            routers.line(victim).blackhole();
            round.awaitCalm();
            routers.line(victim).restore();
            return Duration.ZERO;
        }
    },

    /** SIGTERM to one router after the other, each replaced before the next. */
    ROLLING_RESTART {
        @Override
        Duration happen(RestartableKafka kafka, RouterFleet routers, int victim, Round round) throws Exception {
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
        Duration happen(RestartableKafka kafka, RouterFleet routers, int victim, Round round) throws Exception {
            long gone = System.nanoTime();
            kafka.process().kill();
            kafka.restart();
            return Duration.ofNanos(System.nanoTime() - gone);
        }
    },

    /** SIGTERM to the broker, and a new start. */
    BROKER_RESTART {
        @Override
        Duration happen(RestartableKafka kafka, RouterFleet routers, int victim, Round round) throws Exception {
            long gone = System.nanoTime();
            kafka.process().terminate(STOP);
            kafka.restart();
            return Duration.ofNanos(System.nanoTime() - gone);
        }
    };

    private static final Duration STOP = Duration.ofSeconds(60);

    /**
     * Does it and undoes it; the routers may not be ready yet when it returns.
     *
     * @param victim which router, where it is one
     * @return for how long there was no broker: nothing can be delivered meanwhile, whatever routers do
     */
    abstract Duration happen(RestartableKafka kafka, RouterFleet routers, int victim, Round round) throws Exception;

    /** Whether publishers notice it, so that some cannot know what became of their publications. */
    boolean stopsPublishers() {
        return this == BROKER_KILL || this == BROKER_RESTART;
    }
}
