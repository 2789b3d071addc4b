package io.hereabouts.runtime.kafka;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The session timeout of all consumer groups, which is the time without a heartbeat after which Kafka gives the
 * partitions of a process to the other processes. The interval of the heartbeats follows from it. Stateless.
 */
public final class SessionTimeout {

    private static final Logger LOG = LoggerFactory.getLogger(SessionTimeout.class);

    private static final String KEY = "consumer." + ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG;
    static final String SETTING = "kafka.settings." + KEY;
    private static final String BROKER_MINIMUM = "group.min.session.timeout.ms";

    /** The timeout of a process that has no successor, as {@code up}, and so gains nothing from quick heartbeats. */
    private static final Duration WITHOUT_FAILOVER = Duration.ofSeconds(10);

    private static final Duration FOR_FAILOVER = Duration.ofSeconds(3);

    /** Is above Kafka's default of 6 s, because Kafka refuses every process if the hidden minimum is higher. */
    private static final Duration ASSUMED_MINIMUM = Duration.ofSeconds(10);

    private static final int DESCRIBE_TIMEOUT_MILLIS = 15_000;

    private SessionTimeout() {}

    /**
     * Returns the session timeout that the user has set or {@link #forFailover} has chosen, or else 10 s.
     *
     * @throws IllegalArgumentException if the setting is not a number of at least 1000
     */
    public static Duration of(KafkaConnection kafka) {
        return configured(kafka, SETTING).orElse(WITHOUT_FAILOVER);
    }

    /** Returns the settings for a member of a consumer group. They must override the settings of the user. */
    public static Map<String, Object> consumerSettings(Duration timeout) {
        int millis = Math.toIntExact(timeout.toMillis());
        // A member learns of a rebalance only through a heartbeat, so the interval adds to the time of a failover.
        return Map.of(
                ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG,
                millis,
                ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG,
                Math.clamp(millis / 10, 100, 1_000));
    }

    /**
     * Returns the connection for a process from which others can take over. Unless the user has set a session timeout,
     * the result has one of 3 s, or the minimum of the brokers if that is longer. A broker that does not tell its
     * minimum, for example because of the ACLs, is taken to have one of 10 s. Blocks for requests to Kafka.
     *
     * @throws IllegalArgumentException if the user has set a session timeout that a broker is known to refuse
     */
    public static KafkaConnection forFailover(KafkaConnection kafka) throws InterruptedException {
        return forFailover(kafka, SETTING);
    }

    /**
     * Does the same as {@link #forFailover(KafkaConnection)} for a connection that is not from {@code kafka.settings}.
     *
     * @param setting the name under which the user sets the session timeout, for errors
     */
    public static KafkaConnection forFailover(KafkaConnection kafka, String setting) throws InterruptedException {
        return forFailover(kafka, setting, minimumsOfBrokers(kafka));
    }

    static KafkaConnection forFailover(KafkaConnection kafka, String setting, List<Optional<Duration>> minimums) {
        Optional<Duration> configured = configured(kafka, setting);
        Duration timeout = configured.orElse(FOR_FAILOVER);
        for (Optional<Duration> known : minimums) {
            Duration minimum = known.orElse(ASSUMED_MINIMUM);
            if (minimum.compareTo(timeout) <= 0) {
                continue;
            }
            if (configured.isEmpty()) {
                timeout = minimum;
            } else if (known.isPresent()) {
                throw new IllegalArgumentException(setting + " is " + timeout.toMillis() + ", but Kafka's "
                        + BROKER_MINIMUM + " is " + minimum.toMillis() + "; remove the setting, or lower Kafka's");
            }
        }
        LOG.info("Consumer groups have a session timeout of {} ms", timeout.toMillis());
        Map<String, String> settings = new HashMap<>(kafka.settings());
        settings.put(KEY, String.valueOf(timeout.toMillis()));
        return new KafkaConnection(kafka.bootstrapServers(), settings);
    }

    /** Asks every broker, because any of them can become the coordinator of a group. */
    private static List<Optional<Duration>> minimumsOfBrokers(KafkaConnection kafka) throws InterruptedException {
        try (Admin admin = Admin.create(kafka.base("hereabouts-session-timeout"))) {
            List<ConfigResource> brokers = admin.describeCluster().nodes().get().stream()
                    .map(node -> new ConfigResource(ConfigResource.Type.BROKER, node.idString()))
                    .toList();
            var options = new DescribeConfigsOptions().timeoutMs(DESCRIBE_TIMEOUT_MILLIS);
            return minimumsIn(admin.describeConfigs(brokers, options).values().values());
        } catch (ExecutionException e) {
            LOG.debug("Cannot list Kafka's brokers: {}", e.getMessage());
            return List.of(Optional.empty());
        }
    }

    /** Returns the minimum of each broker, which is empty if that broker does not tell it. */
    static List<Optional<Duration>> minimumsIn(Collection<KafkaFuture<Config>> answers) throws InterruptedException {
        List<Optional<Duration>> minimums = new ArrayList<>();
        for (KafkaFuture<Config> answer : answers) {
            try {
                minimums.add(Optional.ofNullable(answer.get().get(BROKER_MINIMUM))
                        .map(ConfigEntry::value)
                        .flatMap(SessionTimeout::parseMillis));
            } catch (ExecutionException e) {
                LOG.debug("Cannot read the {} of a broker: {}", BROKER_MINIMUM, e.getMessage());
                minimums.add(Optional.empty());
            }
        }
        return minimums;
    }

    /** Ignores the key without {@code consumer.}, because the sample settings of providers have 45 s there. */
    private static Optional<Duration> configured(KafkaConnection kafka, String setting) {
        return Optional.ofNullable(kafka.settings().get(KEY))
                .map(text -> parseMillis(text)
                        .filter(timeout -> timeout.toSeconds() >= 1)
                        .orElseThrow(() -> new IllegalArgumentException(
                                setting + " is '" + text + "', expected at least 1000 milliseconds")));
    }

    private static Optional<Duration> parseMillis(String text) {
        return Optional.of(text.strip())
                .filter(digits -> digits.matches("\\d{1,9}"))
                .map(digits -> Duration.ofMillis(Long.parseLong(digits)));
    }
}
