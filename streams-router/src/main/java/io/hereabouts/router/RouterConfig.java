package io.hereabouts.router;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.SessionTimeout;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The configuration of a router. Immutable. The constructor reports all invalid values together, each under the name of
 * its setting or, if it has no setting, under its name in {@link Builder}.
 *
 * @param kafka the connection to Kafka
 * @param topics the names of the Kafka topics and their number of partitions
 * @param applicationId the prefix of the name of the consumer group. Routers with the same id divide the partitions
 *     among themselves.
 * @param threads the number of stream threads, from 1 to 256
 * @param commitInterval the interval between offset commits, which limits how much is routed twice after a crash
 * @param sessionTimeout the time without a heartbeat after which Kafka assigns a router's partitions to other routers;
 *     at least 300 ms
 * @param edgeCheckInterval the interval between checks of whether the Kafka topics of the edges still exist
 * @param edgeTimeout the time without a heartbeat after which an edge no longer gets the publications of a shared
 *     subscription group that has other edges; at least 1 s
 */
public record RouterConfig(
        KafkaConnection kafka,
        TopicCatalogue topics,
        String applicationId,
        int threads,
        Duration commitInterval,
        Duration sessionTimeout,
        Duration edgeCheckInterval,
        Duration edgeTimeout) {

    private static final Duration MIN_SESSION = Duration.ofMillis(300);
    private static final Duration MIN_EDGE_TIMEOUT = Duration.ofSeconds(1);

    public RouterConfig {
        List<String> wrong = new ArrayList<>();
        require(!applicationId.isBlank(), "applicationId is blank", wrong);
        require(threads >= 1 && threads <= 256, "router.threads is " + threads + ", expected 1 to 256", wrong);
        requirePositive("router.commit-interval", commitInterval, wrong);
        require(
                sessionTimeout.compareTo(MIN_SESSION) >= 0,
                "router.session-timeout is " + sessionTimeout + ", expected at least " + MIN_SESSION,
                wrong);
        requirePositive("edgeCheckInterval", edgeCheckInterval, wrong);
        require(
                edgeTimeout.compareTo(MIN_EDGE_TIMEOUT) >= 0,
                "router.edge-timeout is " + edgeTimeout + ", expected at least " + MIN_EDGE_TIMEOUT,
                wrong);
        if (!wrong.isEmpty()) {
            throw new IllegalArgumentException(String.join("\n", wrong));
        }
    }

    public static RouterConfig defaults(KafkaConnection kafka, TopicCatalogue topics) {
        return builder(kafka, topics).build();
    }

    /** Returns a copy of this configuration that uses the Kafka topics of the given generation. */
    public RouterConfig at(Generation generation) {
        return new RouterConfig(
                kafka,
                topics.at(generation),
                applicationId,
                threads,
                commitInterval,
                sessionTimeout,
                edgeCheckInterval,
                edgeTimeout);
    }

    /** Returns the name of the routers' consumer group. Each generation has its own group. */
    public String group() {
        return applicationId + topics.generation().suffix();
    }

    /** Returns a builder with the defaults: one thread, a commit every second, and the {@link SessionTimeout}. */
    public static Builder builder(KafkaConnection kafka, TopicCatalogue topics) {
        return new Builder(kafka, topics);
    }

    /** Builds a {@link RouterConfig}, starting from the default values. Not thread-safe. */
    public static final class Builder {
        private final KafkaConnection kafka;
        private final TopicCatalogue topics;
        private String applicationId;
        private int threads = 1;
        private Duration commitInterval = Duration.ofSeconds(1);
        private Duration sessionTimeout;
        private Duration edgeCheckInterval = Duration.ofSeconds(5);
        /** The default is three heartbeat intervals, because an edge sends a heartbeat every 10 s. */
        private Duration edgeTimeout = Duration.ofSeconds(30);

        private Builder(KafkaConnection kafka, TopicCatalogue topics) {
            this.kafka = kafka;
            this.topics = topics;
            this.applicationId = topics.routerGroups();
            this.sessionTimeout = SessionTimeout.of(kafka);
        }

        public Builder applicationId(String value) {
            applicationId = value;
            return this;
        }

        public Builder threads(int value) {
            threads = value;
            return this;
        }

        public Builder commitInterval(Duration value) {
            commitInterval = value;
            return this;
        }

        public Builder sessionTimeout(Duration value) {
            sessionTimeout = value;
            return this;
        }

        public Builder edgeCheckInterval(Duration value) {
            edgeCheckInterval = value;
            return this;
        }

        public Builder edgeTimeout(Duration value) {
            edgeTimeout = value;
            return this;
        }

        /**
         * Validates the values, and returns the configuration.
         *
         * @throws IllegalArgumentException if values are out of range; the message has one line for each
         */
        public RouterConfig build() {
            return new RouterConfig(
                    kafka,
                    topics,
                    applicationId,
                    threads,
                    commitInterval,
                    sessionTimeout,
                    edgeCheckInterval,
                    edgeTimeout);
        }
    }

    private static void requirePositive(String key, Duration value, List<String> wrong) {
        require(value.toMillis() >= 1, key + " is " + value + ", expected at least 1 ms", wrong);
    }

    private static void require(boolean holds, String otherwise, List<String> wrong) {
        if (!holds) {
            wrong.add(otherwise);
        }
    }
}
