package io.hereabouts.testkit.kafka;

import io.hereabouts.testkit.process.SharedEndpoints;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * A test's access to a real Kafka broker: its address, and a prefix for Kafka topics, consumer groups and transactional
 * ids that no other test has, in any JVM. Modules that use it bring {@code kafka-test-common-runtime} themselves, in test
 * scope. Thread-safe.
 */
public final class TestKafka implements AutoCloseable {

    /** Client settings that turn off JMX and telemetry, which take a tenth of the CPU time of short-lived clients. */
    public static final Map<String, String> CLIENT_SETTINGS = Map.of(
            CommonClientConfigs.METRIC_REPORTER_CLASSES_CONFIG, "",
            CommonClientConfigs.ENABLE_METRICS_PUSH_CONFIG, "false");

    private static @Nullable String sharedServers;

    private final String bootstrapServers;
    private final Consumer<TestKafka> onClose;
    private final String prefix = "t" + Long.toUnsignedString(UUID.randomUUID().getLeastSignificantBits(), 36) + ".";
    private final AtomicBoolean closed = new AtomicBoolean();

    private TestKafka(String bootstrapServers, Consumer<TestKafka> onClose) {
        this.bootstrapServers = bootstrapServers;
        this.onClose = onClose;
    }

    /**
     * The broker of the whole build under {@code ./verify}, else one for this JVM. {@link #close} deletes the Kafka
     * topics that begin with {@link #prefix}.
     */
    public static TestKafka shared() {
        return new TestKafka(sharedServers(), TestKafka::deleteTopics);
    }

    /** Starts a dedicated broker, for a test that stops it. {@link #close} stops it and deletes its data. */
    public static TestKafka start() {
        return start(Map.of());
    }

    /** Starts a dedicated broker with these settings on top of the usual ones. */
    public static TestKafka start(Map<String, String> settings) {
        return start(1, settings);
    }

    /** The same with a cluster of so many brokers. */
    public static TestKafka start(int brokers, Map<String, String> settings) {
        TestBroker broker = TestBroker.start(brokers, settings);
        return new TestKafka(broker.bootstrapServers(), kafka -> broker.close());
    }

    /** {@code host:port} for clients, of this process and of others on this machine. */
    public String bootstrapServers() {
        return bootstrapServers;
    }

    /** The value for {@code topics.prefix}; ends with a dot. */
    public String prefix() {
        return prefix;
    }

    @Override
    public void close() {
        if (!closed.getAndSet(true)) {
            onClose.accept(this);
        }
    }

    private static synchronized String sharedServers() {
        if (sharedServers == null) {
            sharedServers = SharedEndpoints.find(SharedEndpoints.KAFKA)
                    .orElseGet(() -> TestBroker.startUntilExit().bootstrapServers());
        }
        return sharedServers;
    }

    /** Each partition holds a file descriptor, and a build creates tens of thousands. */
    private void deleteTopics() {
        try (Admin admin = Admin.create(Map.of(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers))) {
            List<String> topics = admin.listTopics().names().get().stream()
                    .filter(topic -> topic.startsWith(prefix))
                    .toList();
            admin.deleteTopics(topics).all().get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            // the broker lists a topic for a moment after the test has deleted it
            if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
                throw new IllegalStateException("Cannot delete the Kafka topics " + prefix + "*", e);
            }
        }
    }
}
