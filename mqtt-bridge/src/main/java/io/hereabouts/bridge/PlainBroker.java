package io.hereabouts.bridge;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.hivemq.host.EmbeddedBroker;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.Optional;

/** An edge's HiveMQ with the edge's configuration but without the bridge, as the baseline for measurements. */
public final class PlainBroker implements AutoCloseable {

    private final EmbeddedBroker hivemq;

    private PlainBroker(EmbeddedBroker hivemq) {
        this.hivemq = hivemq;
    }

    /**
     * Starts the broker, with sessions in memory; it listens when this returns.
     *
     * @param port a free one, not 0
     * @throws IllegalStateException if it does not start
     */
    public static PlainBroker launch(String host, int port) throws InterruptedException {
        // Kafka is never contacted
        EdgeConfig config = EdgeConfig.builder(
                        EdgeId.of("plain"), KafkaConnection.to("unused:0"), TopicCatalogue.withPartitions(1))
                .listen(host, port)
                .sessions(Optional.empty())
                .build();
        return new PlainBroker(EmbeddedBroker.start(EmbeddedBroker.Settings.of(config), Optional.empty()));
    }

    @Override
    public void close() {
        hivemq.close();
    }
}
