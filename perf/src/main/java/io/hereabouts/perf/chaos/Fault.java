package io.hereabouts.perf.chaos;

import java.util.Locale;
import java.util.Random;

/** A kind of fault. */
enum Fault {
    /** SIGKILL to an edge, which is started again after some seconds. */
    EDGE(0, 5, 20),
    /** SIGKILL to a router, which is replaced. */
    ROUTER(0, 8, 20),
    /** SIGKILL to the resolver, which is replaced. */
    RESOLVER(0, 5, 15),
    /** SIGKILL to all brokers, which are started again. */
    KAFKA(0, 5, 25),
    /** SIGSTOP to any of the above, SIGCONT later. */
    STALL(8, 15, 25),
    /** All brokers are stopped for a minute. */
    OUTAGE(60, 60, 40),
    /** PostgreSQL is stopped at once; the world is in PostGIS then. */
    POSTGIS(8, 15, 15),
    /** The connections between an edge and its clients end, and no new ones can be made. */
    CUT(2, 6, 12),
    /** Clients move to the other edge, two at a time. */
    MOVE(0, 0, 25),
    /** SIGKILL to an edge, which is started again with the same id and an empty data directory. */
    DISK(0, 5, 20),
    /** SIGKILL to the next of several brokers, which stays down until the stack has recovered without it. */
    BROKER(0, 0, 50);

    private final int shortest;
    private final int longest;
    private final int recoverySeconds;

    Fault(int shortest, int longest, int recoverySeconds) {
        this.shortest = shortest;
        this.longest = longest;
        this.recoverySeconds = recoverySeconds;
    }

    /** Seconds that it lasts, drawn at random. */
    int seconds(Random random) {
        return random.nextInt(shortest, longest + 1);
    }

    /** Seconds that are planned for everything else: a start, and until nothing is late any more. */
    int recoverySeconds() {
        return recoverySeconds;
    }

    boolean killsEdge() {
        return this == EDGE || this == DISK;
    }

    /** Whether what was counted as dropped may come after all, because a process was killed before it had its answer. */
    boolean mayOvercountDrops() {
        return killsEdge() || this == ROUTER || this == KAFKA || this == BROKER;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
