package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.TestPublications;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

final class RetainedRecord {

    static final long APPENDED_AT = 5_000;

    private RetainedRecord() {}

    static Publication publication(String topic, String payload, @Nullable Long expirySeconds) {
        return TestPublications.publication(topic, "id-" + payload, 1, payload)
                .setPublisher("publisher")
                .setEdge("edge")
                .setRetain(true)
                .setEventTime(1_000)
                .setMessageExpiryInterval(expirySeconds)
                .build();
    }

    static SourcePosition at(long offset) {
        return new SourcePosition(1, 0, offset);
    }

    static RetainedVersion version(long offset) {
        return new RetainedVersion(at(offset), 0);
    }

    static Retained kept(String topic, String entity, long offset) {
        return kept(topic, entity, offset, null);
    }

    static Retained kept(String topic, String entity, long offset, @Nullable Long expirySeconds) {
        try {
            return Retained.of(
                    new RetainedKey(topic, entity),
                    version(offset),
                    record(Framing.encode(publication(topic, String.valueOf(offset), expirySeconds))));
        } catch (UndecodableException e) {
            throw new IllegalArgumentException(e);
        }
    }

    static ConsumerRecord<byte[], byte[]> record(byte[] value) {
        return ScriptedLog.record(new TopicPartition("retained", 0), 0, APPENDED_AT, new byte[0], value);
    }
}
