package io.hereabouts.testkit.kafka;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.test.KafkaClusterTestKit;
import org.apache.kafka.common.test.TestKitNodes;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * A cluster of one or more Kafka brokers in this JVM, on free ports of localhost. {@link #close} stops it and deletes
 * its data.
 */
final class TestBroker implements AutoCloseable {

    private static final File SHARED_MEMORY = new File("/dev/shm");
    private static final long MIN_SHARED_MEMORY_BYTES = 4L << 30;

    private static final Map<String, String> SETTINGS = Map.ofEntries(
            Map.entry("offsets.topic.num.partitions", "1"),
            Map.entry("offsets.topic.replication.factor", "1"),
            Map.entry("transaction.state.log.num.partitions", "1"),
            Map.entry("transaction.state.log.replication.factor", "1"),
            Map.entry("transaction.state.log.min.isr", "1"),
            Map.entry("transaction.abort.timed.out.transaction.cleanup.interval.ms", "500"),
            Map.entry("log.cleaner.dedupe.buffer.size", "2097152"),
            Map.entry("log.segment.delete.delay.ms", "5000"),
            Map.entry("group.initial.rebalance.delay.ms", "0"),
            Map.entry("group.min.session.timeout.ms", "500"),
            Map.entry("num.network.threads", "1"),
            Map.entry("socket.send.buffer.bytes", "-1"),
            Map.entry("socket.receive.buffer.bytes", "-1"),
            Map.entry("metric.reporters", ""),
            Map.entry("auto.create.topics.enable", "false"),
            Map.entry("message.max.bytes", "17825792"));

    private final KafkaClusterTestKit cluster;

    private TestBroker(KafkaClusterTestKit cluster) {
        this.cluster = cluster;
    }

    /** Starts a broker that is closed when the JVM exits. */
    static TestBroker startUntilExit() {
        TestBroker broker = start(1, Map.of());
        Runtime.getRuntime().addShutdownHook(new Thread(broker::close));
        return broker;
    }

    /**
     * Starts a cluster, and waits until its brokers are ready.
     *
     * @param settings broker settings that override the defaults for tests
     */
    static TestBroker start(int brokers, Map<String, String> settings) {
        MetadataVersion version = MetadataVersion.latestProduction();
        Map<String, Short> features = new TreeMap<>();
        for (Feature feature : Feature.PRODUCTION_FEATURES) {
            features.put(feature.featureName(), feature.defaultLevel(version));
        }
        try {
            TestKitNodes nodes = new TestKitNodes.Builder()
                    .setCombined(true)
                    .setNumBrokerNodes(brokers)
                    .setNumControllerNodes(1)
                    // Kafka's default temporary directory is avoided, because a shutdown hook would delete it while the
                    // broker is still running.
                    .setBaseDirectory(Files.createTempDirectory(temporaryRoot(), "hereabouts-kafka"))
                    .setBootstrapMetadata(BootstrapMetadata.fromVersions(version, features, "test"))
                    .build();
            KafkaClusterTestKit.Builder builder = new KafkaClusterTestKit.Builder(nodes);
            SETTINGS.forEach(builder::setConfigProp);
            settings.forEach(builder::setConfigProp);
            KafkaClusterTestKit cluster = builder.build();
            cluster.format();
            cluster.startup();
            cluster.waitForReadyBrokers();
            return new TestBroker(cluster);
        } catch (Exception e) {
            throw new IllegalStateException("Kafka did not start", e);
        }
    }

    /**
     * Returns the parent directory for the broker's data: {@code /dev/shm} if it has enough space, or else the
     * temporary directory. Memory is much faster, because a broker creates partitions one by one, with several fsyncs
     * each.
     */
    private static Path temporaryRoot() {
        return SHARED_MEMORY.canWrite() && SHARED_MEMORY.getUsableSpace() >= MIN_SHARED_MEMORY_BYTES
                ? SHARED_MEMORY.toPath()
                : Path.of(System.getProperty("java.io.tmpdir"));
    }

    String bootstrapServers() {
        return cluster.bootstrapServers();
    }

    void stopBroker(int id) {
        Objects.requireNonNull(cluster.brokers().get(id), "no such broker").shutdown();
    }

    @Override
    public void close() {
        try {
            cluster.close();
        } catch (Exception e) {
            throw new IllegalStateException("Kafka did not stop", e);
        }
    }
}
