package io.hereabouts.system;

import io.hereabouts.bridge.Edge;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.city.SeededCity;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.UnaryOperator;

/**
 * A fixture with everything but the routers: the Kafka topics, a resolver for a seeded city, and two edges in this
 * process.
 */
final class CityEdges implements AutoCloseable {

    static final TopicCatalogue TOPICS = CityResolver.TOPICS;

    private final Started started = new Started();
    private final Edge east;
    private final Edge west;

    private CityEdges(
            KafkaConnection kafka, SeededCity city, UnaryOperator<EdgeConfig.Builder> limits, MeterRegistry metrics)
            throws Exception {
        try {
            started.add(CityResolver.start(kafka.bootstrapServers(), city, metrics));
            this.east = started.add(edge("east", kafka, limits, metrics));
            this.west = started.add(edge("west", kafka, limits, metrics));
        } catch (Exception e) {
            started.close();
            throw e;
        }
    }

    /** Starts the resolver and both edges, and waits until they run. */
    static CityEdges start(
            String kafka, SeededCity city, UnaryOperator<EdgeConfig.Builder> limits, MeterRegistry metrics)
            throws Exception {
        return new CityEdges(KafkaConnection.to(kafka), city, limits, metrics);
    }

    private static Edge edge(
            String id, KafkaConnection kafka, UnaryOperator<EdgeConfig.Builder> limits, MeterRegistry metrics) {
        return Edge.launch(
                limits.apply(EdgeConfig.builder(EdgeId.of(id), kafka, TOPICS))
                        .listen("127.0.0.1", 0)
                        .build(),
                metrics);
    }

    int eastPort() {
        return east.port();
    }

    int westPort() {
        return west.port();
    }

    @Override
    public void close() {
        started.close();
    }
}
