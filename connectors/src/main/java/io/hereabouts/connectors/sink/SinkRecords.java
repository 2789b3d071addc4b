package io.hereabouts.connectors.sink;

import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperty;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.connectors.TopicNaming;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.avro.Envelope;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;

/**
 * Converts the MQTT messages that a sink receives to Kafka records. Not thread-safe.
 *
 * <p>The key of a record is the entity id, or the topic name if the message has no entity. The timestamp is the event
 * time. The headers are the user properties, {@code mqtt-topic} and {@code content-type}.
 *
 * @param schemaId the id of the envelope's schema, which is written into each value in the Avro format
 */
record SinkRecords(
        TargetTopic target, SinkConfig.Format format, int schemaId, UserPropertyNames names, TopicNaming naming) {

    /**
     * Returns the Kafka record for an MQTT message.
     *
     * @param now the current time in epoch milliseconds, which is the timestamp if the message has no usable event time
     */
    ProducerRecord<byte[], byte[]> of(Mqtt5Publish publish, long now) {
        Envelope envelope = Envelopes.of(publish, names);
        Headers headers = new RecordHeaders();
        for (Mqtt5UserProperty property : publish.getUserProperties().asList()) {
            String name = property.getName().toString();
            String value = property.getValue().toString();
            headers.add(name, utf8(name.equals(names.kafkaTopic()) ? naming.inUserCluster(value) : value));
        }
        // A publisher must not be able to forge these headers by sending user properties with the same names.
        headers.remove("mqtt-topic").remove("content-type");
        headers.add("mqtt-topic", utf8(envelope.getTopic()));
        String contentType = switch (format) {
            case RAW -> envelope.getContentType();
            case JSON -> "application/json";
            case AVRO -> null;
        };
        if (contentType != null) {
            headers.add("content-type", utf8(contentType));
        }
        long eventTime = envelope.getEventTime() == null
                ? now
                : Timestamps.parse(envelope.getEventTime()).orElse(now);
        byte[] key = utf8(Objects.requireNonNullElse(envelope.getEntity(), envelope.getTopic()));
        return new ProducerRecord<>(
                target.name(), null, target.timestamp(eventTime, now), key, value(publish, envelope), headers);
    }

    /**
     * Returns whether writing the record would create a loop, because a source read the message from the same Kafka
     * topic. Only the last {@code kafka-topic} header is checked: the source set that header itself, whereas any
     * producer could have forged the earlier headers.
     */
    boolean isLoop(ProducerRecord<byte[], byte[]> record) {
        Header origin = record.headers().lastHeader(names.kafkaTopic());
        return origin != null && new String(origin.value(), StandardCharsets.UTF_8).equals(record.topic());
    }

    private byte[] value(Mqtt5Publish publish, Envelope envelope) {
        return switch (format) {
            case RAW -> publish.getPayloadAsBytes();
            case JSON -> utf8(Envelopes.json(envelope));
            case AVRO ->
                ByteBuffer.wrap(Framing.encode(envelope)).putInt(1, schemaId).array();
        };
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
