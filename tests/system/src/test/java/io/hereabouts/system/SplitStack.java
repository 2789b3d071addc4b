package io.hereabouts.system;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.city.SeededCity;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * A stack with 12 partitions. Two edges and a resolver for a seeded city run in this process, and two routers in child
 * processes.
 */
final class SplitStack implements AutoCloseable {

    static final TopicCatalogue TOPICS = CityEdges.TOPICS;

    private final Started started = new Started();
    private final CityEdges edges;
    private final TwoRouters routers;
    private final String kafkaServers;

    private SplitStack(SeededCity city, Path directory, UnaryOperator<EdgeConfig.Builder> limits, MeterRegistry metrics)
            throws Exception {
        try {
            EmbeddedKafka kafka = started.add(EmbeddedKafka.launch(directory.resolve("kafka"), 0));
            this.kafkaServers = kafka.bootstrapServers();
            this.edges = started.add(CityEdges.start(kafkaServers, city, limits, metrics));
            this.routers = started.add(TwoRouters.start(kafkaServers, directory));
        } catch (Exception e) {
            started.close();
            throw e;
        }
    }

    /** Starts all components, and waits until they run. */
    static SplitStack start(
            SeededCity city, Path directory, UnaryOperator<EdgeConfig.Builder> limits, MeterRegistry metrics)
            throws Exception {
        return new SplitStack(city, directory, limits, metrics);
    }

    int eastPort() {
        return edges.eastPort();
    }

    int westPort() {
        return edges.westPort();
    }

    TwoRouters routers() {
        return routers;
    }

    /** Returns the configuration with which a command connects to this stack. */
    Wiring wiring() throws InvalidSettingsException {
        return Wiring.of(Settings.load(Optional.empty(), Map.of("kafka.bootstrap-servers", kafkaServers), Map.of()));
    }

    /** Registers a resource to be closed with this stack, and returns it. */
    <T extends AutoCloseable> T add(T part) {
        return started.add(part);
    }

    @Override
    public void close() {
        started.close();
    }
}
