package io.hereabouts.perf.chaos;

import java.util.Locale;
import java.util.Random;

/**
 * A kind of fault that the chaos test can inject. The arguments of each constant are its shortest duration, its longest
 * duration and the planned recovery time, in seconds.
 */
enum Fault {
    /** An edge is killed with SIGKILL, and restarted with its data up to 5 s later. */
    EDGE(0, 5, 20),
    /** A router is killed with SIGKILL, and restarted up to 8 s later. */
    ROUTER(0, 8, 20),
    /** A resolver is killed with SIGKILL, and restarted up to 5 s later. */
    RESOLVER(0, 5, 15),
    /** A tracker is killed with SIGKILL, and restarted up to 5 s later. */
    TRACKER(0, 5, 20),
    /** An edge is stopped with SIGTERM, and restarted up to 5 s later. */
    STOP_EDGE(0, 5, 20),
    /** A router is stopped with SIGTERM, and restarted up to 5 s later. */
    STOP_ROUTER(0, 5, 15),
    /** A resolver is stopped with SIGTERM, and restarted up to 5 s later. */
    STOP_RESOLVER(0, 5, 15),
    /** A tracker is stopped with SIGTERM, and restarted up to 5 s later. */
    STOP_TRACKER(0, 5, 15),
    /** All Kafka brokers are killed with SIGKILL, and restarted up to 5 s later. */
    KAFKA(0, 5, 25),
    /** All Kafka brokers are killed with SIGKILL, and restarted up to 5 s later at new addresses. */
    ADDRESSES(0, 5, 30),
    /** An edge, a router, a resolver or a Kafka broker is paused with SIGSTOP for 8 to 15 s. */
    STALL(8, 15, 25),
    /**
     * All Kafka brokers are shut down for 330 s. That outlasts every timeout of Kafka's clients, of which
     * {@code task.timeout.ms} and {@code max.poll.interval.ms} are the longest.
     */
    OUTAGE(330, 330, 40),
    /** The wall clock of all processes steps ahead by ten minutes, once every 5 s. */
    AHEAD(10, 25, 25),
    /** The wall clock of all processes steps back by an hour. Ours exit, and are restarted together with Kafka. */
    BACK(0, 0, 60),
    /** All Kafka brokers are killed, and lose the last 5 to 8 s of the publications and the deliveries. */
    TRUNCATION(5, 8, 30),
    /** PostgreSQL is stopped abruptly for 8 to 15 s. A run with this fault stores the world model in PostGIS. */
    POSTGIS(8, 15, 15),
    /** The clients of one edge lose their connections, and cannot reconnect for 2 to 6 s. */
    CUT(2, 6, 12),
    /** Clients reconnect to the other edge and resume their sessions there, two clients at a time. */
    MOVE(0, 0, 25),
    /** An edge is killed with SIGKILL, and restarted with the same id but an empty data directory. */
    DISK(0, 5, 20),
    /** One of several Kafka brokers is killed with SIGKILL, and stays down until the stack has recovered without it. */
    BROKER(0, 0, 50);

    private final int shortest;
    private final int longest;
    private final int recoverySeconds;

    Fault(int shortest, int longest, int recoverySeconds) {
        this.shortest = shortest;
        this.longest = longest;
        this.recoverySeconds = recoverySeconds;
    }

    /** Returns a random duration for one fault of this kind, in seconds. */
    int seconds(Random random) {
        return random.nextInt(shortest, longest + 1);
    }

    /**
     * Returns the seconds that a schedule reserves after this fault for restarts and for late deliveries to catch up.
     */
    int recoverySeconds() {
        return recoverySeconds;
    }

    boolean stepsClock() {
        return this == AHEAD || this == BACK;
    }

    boolean killsEdge() {
        return this == EDGE || this == DISK || this == STOP_EDGE;
    }

    boolean sendsSigterm() {
        return this == STOP_EDGE || this == STOP_ROUTER || this == STOP_RESOLVER || this == STOP_TRACKER;
    }

    /**
     * Returns whether a message that was counted as dropped may still arrive after this fault. This happens if a
     * process is killed, or a batch expires, after a write has succeeded but before it was acknowledged.
     */
    boolean mayOvercountDrops() {
        return killsEdge()
                || this == ROUTER
                || this == KAFKA
                || this == ADDRESSES
                || this == BROKER
                || this == TRUNCATION
                || stepsClock();
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
