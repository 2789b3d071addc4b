package io.hereabouts.resolver;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.SessionTimeout;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The settings of one resolver. Immutable.
 *
 * @param threads the number of neighborhoods that are resolved at the same time for one user, at least 1
 * @param linger how long the slices of a neighborhood stay in Kafka after its last interest is withdrawn, not negative
 * @param sessionTimeout the time without a heartbeat of this resolver after which another resolver takes over, at least
 *     1 s
 * @param maxPending the number of unfinished requests at which the resolver pauses reading, at least 1
 * @param edgeExpiry the time without a heartbeat of an edge after which the edge's state is removed, at least 1 s
 * @param stuckAfter the CPU time that a thread may use without progress before the liveness check fails; should exceed
 *     the time limit of a resolution
 * @param positionMaxAge how long the last fix of a moving entity counts as its position
 */
public record ResolverConfig(
        KafkaConnection kafka,
        TopicCatalogue topics,
        int threads,
        Duration linger,
        Duration sessionTimeout,
        int maxPending,
        Duration edgeExpiry,
        Duration stuckAfter,
        Duration positionMaxAge) {

    private static final Duration SHORTEST_EXPIRY = Duration.ofSeconds(1);

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a setting is invalid; the message names all invalid settings
     */
    public ResolverConfig {
        List<String> problems = new ArrayList<>();
        if (threads < 1) {
            problems.add("resolver.threads is " + threads + ", expected at least 1");
        }
        if (linger.isNegative()) {
            problems.add("neighborhood.linger is " + linger + ", expected 0 or more");
        }
        if (sessionTimeout.compareTo(Duration.ofSeconds(1)) < 0) {
            problems.add("sessionTimeout is " + sessionTimeout + ", expected at least PT1S");
        }
        if (maxPending < 1) {
            problems.add("resolver.max-pending is " + maxPending + ", expected at least 1");
        }
        if (edgeExpiry.compareTo(SHORTEST_EXPIRY) < 0) {
            problems.add("edge.expiry is " + edgeExpiry + ", expected at least " + SHORTEST_EXPIRY);
        }
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", problems));
        }
    }

    /**
     * Returns the default settings: 2 threads, a linger time of 1 min, the {@link SessionTimeout}, at most 10,000
     * unfinished requests, and an edge expiry of 1 h. A thread counts as stuck after 1 min, and a position is recent
     * for 5 min.
     */
    public static ResolverConfig withDefaults(KafkaConnection kafka, TopicCatalogue topics) {
        return new ResolverConfig(
                kafka,
                topics,
                2,
                Duration.ofMinutes(1),
                SessionTimeout.of(kafka),
                10_000,
                Duration.ofHours(1),
                Duration.ofMinutes(1),
                Duration.ofMinutes(5));
    }

    /** Returns a copy of these settings that uses the Kafka topics of the given generation. */
    public ResolverConfig at(Generation generation) {
        return new ResolverConfig(
                kafka,
                topics.at(generation),
                threads,
                linger,
                sessionTimeout,
                maxPending,
                edgeExpiry,
                stuckAfter,
                positionMaxAge);
    }

    /** Returns the name of the consumer group. Each generation of the Kafka topics has its own group. */
    public String group() {
        return topics.resolverGroup();
    }

    public ResolverConfig withThreads(int newThreads) {
        return new ResolverConfig(
                kafka, topics, newThreads, linger, sessionTimeout, maxPending, edgeExpiry, stuckAfter, positionMaxAge);
    }

    public ResolverConfig withLinger(Duration newLinger) {
        return new ResolverConfig(
                kafka, topics, threads, newLinger, sessionTimeout, maxPending, edgeExpiry, stuckAfter, positionMaxAge);
    }

    public ResolverConfig withSessionTimeout(Duration newTimeout) {
        return new ResolverConfig(
                kafka, topics, threads, linger, newTimeout, maxPending, edgeExpiry, stuckAfter, positionMaxAge);
    }

    public ResolverConfig withEdgeExpiry(Duration newExpiry) {
        return new ResolverConfig(
                kafka, topics, threads, linger, sessionTimeout, maxPending, newExpiry, stuckAfter, positionMaxAge);
    }

    /** Returns a copy with a different limit on the CPU time that a thread may use without progress. */
    public ResolverConfig withStuckAfter(Duration cpuTime) {
        return new ResolverConfig(
                kafka, topics, threads, linger, sessionTimeout, maxPending, edgeExpiry, cpuTime, positionMaxAge);
    }

    public ResolverConfig withPositionMaxAge(Duration maxAge) {
        return new ResolverConfig(
                kafka, topics, threads, linger, sessionTimeout, maxPending, edgeExpiry, stuckAfter, maxAge);
    }
}
