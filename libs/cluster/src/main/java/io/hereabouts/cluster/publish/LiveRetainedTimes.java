package io.hereabouts.cluster.publish;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.EventTimeProperty;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The event times of the live retained messages, which a replay must not replace with older readings. The Kafka topic
 * {@code retained} is read once, at the first replayed publication with RETAIN. Not thread-safe.
 */
final class LiveRetainedTimes {
    private final KafkaConnection kafka;
    private final String topic;
    private final UserPropertyNames names;
    private @Nullable Map<ByteBuffer, Long> byKey;

    /** @param topic the name of the Kafka topic {@code retained} */
    LiveRetainedTimes(KafkaConnection kafka, String topic, UserPropertyNames names) {
        this.kafka = kafka;
        this.topic = topic;
        this.names = names;
    }

    /** Returns whether the publication is replayed with RETAIN, and a newer live message is retained. */
    boolean isOutdated(String entity, Publication publication) {
        if (!publication.getRetain() || !ReplayedProperty.isIn(publication, names)) {
            return false;
        }
        if (byKey == null) {
            Map<ByteBuffer, Long> times = new HashMap<>();
            TopicReader.readAll(kafka, topic, record -> apply(record, times));
            byKey = times;
        }
        Long live = byKey.get(ByteBuffer.wrap(new RetainedKey(publication.getTopic(), entity).bytes()));
        return live != null && live > EventTimeProperty.timeOf(publication, names);
    }

    private void apply(ConsumerRecord<byte[], byte[]> record, Map<ByteBuffer, Long> times) {
        if (record.key() != null) {
            times.compute(ByteBuffer.wrap(record.key()), (key, before) -> liveTimeOf(record.value()));
        }
    }

    /** Returns null for a tombstone, a replayed message, and a record that no edge could retain. */
    private @Nullable Long liveTimeOf(byte @Nullable [] value) {
        try {
            Publication retained = value == null ? null : Framing.decode(value, Publication.class);
            return retained == null || ReplayedProperty.isIn(retained, names)
                    ? null
                    : EventTimeProperty.timeOf(retained, names);
        } catch (UndecodableException e) {
            return null;
        }
    }
}
