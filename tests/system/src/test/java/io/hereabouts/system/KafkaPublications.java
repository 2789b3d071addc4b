package io.hereabouts.system;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Writes publications directly to Kafka, as any application may. This reaches a much higher rate than MQTT clients on
 * the same machine could.
 */
public final class KafkaPublications implements AutoCloseable {

    private final KafkaProducer<byte[], byte[]> producer;
    private final String topic;

    public KafkaPublications(KafkaConnection kafka, TopicCatalogue topics) {
        Map<String, Object> settings = kafka.producer("test-publications");
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 5);
        this.producer = new KafkaProducer<>(settings);
        this.topic = topics.publications();
    }

    /**
     * Publishes at QoS 1. The future completes with true if Kafka acknowledged the publication, and with false
     * otherwise.
     */
    public CompletableFuture<Boolean> publish(String publisher, String mqttTopic, String payload, String entity) {
        return publish(publisher, mqttTopic, payload, entity, null);
    }

    /** Publishes like {@link #publish(String, String, String, String)}, from a location if that is not null. */
    public CompletableFuture<Boolean> publish(
            String publisher, String mqttTopic, String payload, String entity, @Nullable Location at) {
        CompletableFuture<Boolean> ack = new CompletableFuture<>();
        byte[] value = Framing.encode(Publication.newBuilder()
                .setTopic(mqttTopic)
                .setLocation(at == null ? null : new LonLat(at.lon(), at.lat(), 0f, false, null))
                .setPublicationId(payload)
                .setPublisher(publisher)
                .setEdge("")
                .setQos(1)
                .setRetain(false)
                .setEventTime(0)
                .setUserProperties(List.of())
                .setPayload(ByteBuffer.wrap(payload.getBytes(StandardCharsets.UTF_8)))
                .build());
        var _ = producer.send(
                new ProducerRecord<>(topic, entity.getBytes(StandardCharsets.UTF_8), value),
                (metadata, failure) -> ack.complete(failure == null));
        return ack;
    }

    @Override
    public void close() {
        producer.close();
    }
}
