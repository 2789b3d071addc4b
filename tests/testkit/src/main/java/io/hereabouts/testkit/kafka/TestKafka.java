package io.hereabouts.testkit.kafka;

import io.hereabouts.testkit.process.SharedEndpoints;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * A real Kafka broker for a test. It provides the broker's address, and a prefix for Kafka topics, consumer groups and
 * transactional ids that is unique among all tests in all JVMs. A module that uses this class must declare
 * {@code kafka-test-common-runtime} in test scope. Thread-safe.
 */
public final class TestKafka implements AutoCloseable {

    /** Client settings that turn off JMX and telemetry, which take a tenth of the CPU time of short-lived clients. */
    public static final Map<String, String> CLIENT_SETTINGS = Map.of(
            CommonClientConfigs.METRIC_REPORTER_CLASSES_CONFIG, "",
            CommonClientConfigs.ENABLE_METRICS_PUSH_CONFIG, "false");

    private static @Nullable String sharedServers;

    private final String bootstrapServers;

    /** The cluster that this object has started, or null for the shared broker. */
    private final @Nullable TestBroker dedicated;

    private final String prefix = "t" + Long.toUnsignedString(UUID.randomUUID().getLeastSignificantBits(), 36) + ".";
    private final AtomicBoolean closed = new AtomicBoolean();

    private TestKafka(String bootstrapServers, @Nullable TestBroker dedicated) {
        this.bootstrapServers = bootstrapServers;
        this.dedicated = dedicated;
    }

    /**
     * Returns access to a shared broker: the broker of the whole build under {@code ./verify}, or else one that is
     * started once for this JVM. {@link #close} deletes the Kafka topics that begin with the {@link #prefix}.
     */
    public static TestKafka shared() {
        return new TestKafka(sharedServers(), null);
    }

    /** Starts a dedicated broker, for a test that stops it. {@link #close} stops it and deletes its data. */
    public static TestKafka start() {
        return start(Map.of());
    }

    /** Starts a dedicated broker with settings that override the defaults for tests. */
    public static TestKafka start(Map<String, String> settings) {
        return start(1, settings);
    }

    /**
     * Starts a dedicated cluster with the given number of brokers, and with settings that override the defaults for
     * tests.
     */
    public static TestKafka start(int brokers, Map<String, String> settings) {
        TestBroker broker = TestBroker.start(brokers, settings);
        return new TestKafka(broker.bootstrapServers(), broker);
    }

    /** Returns the value of {@code bootstrap.servers} for clients in any process on this machine. */
    public String bootstrapServers() {
        return bootstrapServers;
    }

    /** Returns this test's unique value for the setting {@code topics.prefix}. It ends with a dot. */
    public String prefix() {
        return prefix;
    }

    /** Stops one broker of a dedicated cluster for good. The ids begin with 0. The controller keeps running. */
    public void stopBroker(int id) {
        Objects.requireNonNull(dedicated, "a test must not stop the shared broker")
                .stopBroker(id);
    }

    @Override
    public void close() {
        if (closed.getAndSet(true)) {
            return;
        }
        if (dedicated == null) {
            deleteTopics();
        } else {
            dedicated.close();
        }
    }

    private static synchronized String sharedServers() {
        if (sharedServers == null) {
            sharedServers = SharedEndpoints.find(SharedEndpoints.KAFKA)
                    .orElseGet(() -> TestBroker.startUntilExit().bootstrapServers());
        }
        return sharedServers;
    }

    /**
     * Deletes this test's Kafka topics. Each partition holds a file descriptor of the broker, and a build creates tens
     * of thousands of partitions.
     */
    private void deleteTopics() {
        try (Admin admin = Admin.create(Map.of(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers))) {
            List<String> topics = admin.listTopics().names().get().stream()
                    .filter(topic -> topic.startsWith(prefix))
                    .toList();
            admin.deleteTopics(topics).all().get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            // An unknown topic is ignored, because the broker still lists a topic for a moment after the test has
            // deleted it.
            if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
                throw new IllegalStateException("Cannot delete the Kafka topics " + prefix + "*", e);
            }
        }
    }
}
