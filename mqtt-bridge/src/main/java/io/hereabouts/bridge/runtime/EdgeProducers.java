package io.hereabouts.bridge.runtime;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.producer.ProducerConfig;

/**
 * The Kafka producers of an edge. They are separate so that leases and interests do not wait behind publications.
 *
 * @param publications writes publications of QoS 0 and 1; a write fails after {@code edge.publish-timeout}
 * @param qos2 retries without a timeout, because an accepted PUBLISH of QoS 2 can no longer be refused. It also
 *     writes parked messages.
 * @param control writes the edge's lease and interests
 * @param kafkaDown whether the last write of {@code publications} or {@code control} has timed out
 */
public record EdgeProducers(
        EdgeProducer publications, EdgeProducer qos2, EdgeProducer control, BooleanSupplier kafkaDown) {

    /**
     * The default {@code linger.ms} for publications of QoS 0 and 1. A batch stays together on its way through the
     * router and back, so this one wait saves produce and fetch requests at both the edge and the router.
     * {@link LoneRecords} are sent without waiting. Leases and interests linger too, but only until their
     * {@link CompactedTopicWriter} flushes them.
     */
    private static final int LINGER_MILLIS = 4;

    /**
     * Opens the producers, and registers them to be closed with the edge. Blocks until they have their metadata.
     *
     * @throws IllegalStateException if Kafka is unavailable
     */
    public static EdgeProducers open(EdgeLifecycle lifecycle, EdgeConfig config, Generations generations) {
        KafkaConnection kafka = config.kafka();
        TopicCatalogue topics = config.topics();
        Duration timeout = config.edgeSettings().publishTimeout();
        List<String> published = List.of(topics.at(generations.published()).publications(), topics.retained());
        List<String> control = List.of(topics.interests(), topics.edges());
        KafkaHealth kafkaHealth = new KafkaHealth();
        lifecycle
                .health()
                .checkReadiness(() -> kafkaHealth.isDown()
                        ? Optional.of("Kafka does not answer: publications are refused")
                        : Optional.empty());
        var producers = new EdgeProducers(
                lifecycle.own(EdgeProducer.open(
                        lingering(kafka), config.clientId("publications"), timeout, published, kafkaHealth)),
                lifecycle.own(EdgeProducer.openWithoutTimeout(kafka, config.clientId("publications-qos-2"), published)),
                lifecycle.own(
                        EdgeProducer.open(lingering(kafka), config.clientId("control"), timeout, control, kafkaHealth)),
                kafkaHealth::isDown);
        List.of(producers.publications, producers.qos2, producers.control).forEach(lifecycle.health()::watch);
        return producers;
    }

    private static KafkaConnection lingering(KafkaConnection kafka) {
        Map<String, String> settings = new HashMap<>(kafka.settings());
        settings.putIfAbsent("producer." + ProducerConfig.LINGER_MS_CONFIG, String.valueOf(LINGER_MILLIS));
        return new KafkaConnection(kafka.bootstrapServers(), settings);
    }
}
