package io.hereabouts.resolver;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Settings of one resolver. Immutable.
 *
 * @param groupId begins the name of the consumer group; resolvers of one group divide the neighborhoods among
 *     themselves
 * @param threads how many neighborhoods are resolved at the same time, at least 1
 * @param linger how long the slices of a neighborhood stay after its last interest, not negative
 * @param sessionTimeout after how long without a heartbeat another resolver takes over, 1 s to 5 min
 * @param edgeExpiry after how long without a heartbeat an edge has expired and its state is removed, at least 1 s
 * @param maxPending how many requests may be unfinished before no more are read, at least 1
 * @param stuckAfter the CPU time without progress after which a thread fails liveness; more than a resolution may take
 */
public record ResolverConfig(
        KafkaConnection kafka,
        TopicCatalogue topics,
        String groupId,
        int threads,
        Duration linger,
        Duration sessionTimeout,
        int maxPending,
        Duration edgeExpiry,
        Duration stuckAfter) {

    private static final Duration SHORTEST_EXPIRY = Duration.ofSeconds(1);

    /** @throws IllegalArgumentException naming every setting that is wrong */
    public ResolverConfig {
        List<String> problems = new ArrayList<>();
        if (groupId.isBlank()) {
            problems.add("resolver.group is blank, expected a name");
        }
        if (threads < 1) {
            problems.add("resolver.threads is " + threads + ", expected at least 1");
        }
        if (linger.isNegative()) {
            problems.add("neighborhood.linger is " + linger + ", expected 0 or more");
        }
        if (sessionTimeout.compareTo(Duration.ofSeconds(1)) < 0
                || sessionTimeout.compareTo(Duration.ofMinutes(5)) > 0) {
            problems.add("resolver.session-timeout is " + sessionTimeout + ", expected PT1S to PT5M");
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
     * The defaults: group {@code <prefix>resolver}, 2 threads, slices stay 1 min, session timeout 10 s, 10,000
     * unfinished requests, edges expire after 1 h, a thread is stuck after 1 min.
     */
    public static ResolverConfig withDefaults(KafkaConnection kafka, TopicCatalogue topics) {
        return new ResolverConfig(
                kafka,
                topics,
                topics.prefix() + "resolver",
                2,
                Duration.ofMinutes(1),
                Duration.ofSeconds(10),
                10_000,
                Duration.ofHours(1),
                Duration.ofMinutes(1));
    }

    /** The same for another generation of the Kafka topics. */
    public ResolverConfig at(Generation generation) {
        return new ResolverConfig(
                kafka,
                topics.at(generation),
                groupId,
                threads,
                linger,
                sessionTimeout,
                maxPending,
                edgeExpiry,
                stuckAfter);
    }

    /** The consumer group: one for each generation. */
    public String group() {
        return groupId + topics.generation().suffix();
    }

    /** The same with another number of neighborhoods that are resolved at the same time. */
    public ResolverConfig withThreads(int newThreads) {
        return new ResolverConfig(
                kafka, topics, groupId, newThreads, linger, sessionTimeout, maxPending, edgeExpiry, stuckAfter);
    }

    /** The same with another linger time. */
    public ResolverConfig withLinger(Duration newLinger) {
        return new ResolverConfig(
                kafka, topics, groupId, threads, newLinger, sessionTimeout, maxPending, edgeExpiry, stuckAfter);
    }

    /** The same with another session timeout. */
    public ResolverConfig withSessionTimeout(Duration newTimeout) {
        return new ResolverConfig(
                kafka, topics, groupId, threads, linger, newTimeout, maxPending, edgeExpiry, stuckAfter);
    }

    /** The same with another expiry time of edges. */
    public ResolverConfig withEdgeExpiry(Duration newExpiry) {
        return new ResolverConfig(
                kafka, topics, groupId, threads, linger, sessionTimeout, maxPending, newExpiry, stuckAfter);
    }

    /** Returns a copy with another CPU time after which a thread is stuck. */
    public ResolverConfig withStuckAfter(Duration cpuTime) {
        return new ResolverConfig(
                kafka, topics, groupId, threads, linger, sessionTimeout, maxPending, edgeExpiry, cpuTime);
    }
}
