package io.hereabouts.connect;

import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperty;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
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
 * Makes the records of a sink. The key is the entity, or else the topic name; the timestamp is the event time; the
 * headers are the user properties, {@code mqtt-topic} and {@code content-type}. For one thread.
 *
 * @param schemaId of the envelope, for Avro
 */
record SinkRecords(TargetTopic target, SinkConfig.Format format, int schemaId, UserPropertyNames names) {

    /** @param now milliseconds since 1970 */
    ProducerRecord<byte[], byte[]> of(Mqtt5Publish publish, long now) {
        Envelope envelope = Envelopes.of(publish, names);
        Headers headers = new RecordHeaders();
        for (Mqtt5UserProperty property : publish.getUserProperties().asList()) {
            headers.add(property.getName().toString(), utf8(property.getValue().toString()));
        }
        // a publisher must not forge these
        headers.remove("mqtt-topic").remove("content-type");
        headers.add("mqtt-topic", utf8(envelope.getTopic()));
        String contentType =
                switch (format) {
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
     * Whether a source has read the message from the Kafka topic that it is to be written to. Only the last
     * {@code kafka-topic} counts: the source has set that one itself, and any producer could have forged the others.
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
