package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.record.DecodedSize;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * A reference to a message in a Kafka partition. While a message waits for an offline or slow client, the edge keeps
 * only this reference in memory.
 *
 * @param appendedAt the record's timestamp, which distinguishes the record from one at the same offset of a recreated
 *     Kafka topic. A parked message keeps the timestamp of its first record.
 * @param expiresAt when the message expires, in milliseconds since 1970; {@link Long#MAX_VALUE} for never
 * @param size the {@link DecodedSize} of the message in bytes
 */
public record RecordRef(TopicPartition log, long offset, long appendedAt, long expiresAt, int size) {

    /** The estimated memory that the objects of a decoded message use beyond its content. */
    private static final int OVERHEAD_BYTES = 256;

    /** Creates a reference to a Kafka record, which contains the given publication. */
    public static RecordRef of(TopicPartition log, ConsumerRecord<byte[], byte[]> record, Publication publication) {
        long expiresAt = Expiry.of(publication, record.timestamp());
        int size = DecodedSize.of(publication, record.value().length);
        return new RecordRef(log, record.offset(), record.timestamp(), expiresAt, size);
    }

    /**
     * Creates a dummy reference for a QoS 0 message that is in no Kafka topic, and is therefore never stored or loaded.
     */
    public static RecordRef unstored(Publication publication) {
        int size = publication.getTopic().length() + publication.getPayload().remaining();
        return new RecordRef(new TopicPartition("", 0), -1, publication.getEventTime(), Long.MAX_VALUE, size);
    }

    public RecordRef withoutExpiry() {
        return expiresAt == Long.MAX_VALUE ? this : new RecordRef(log, offset, appendedAt, Long.MAX_VALUE, size);
    }

    /** Returns the estimated memory of the loaded message, in bytes. */
    public int loadedBytes() {
        return size + OVERHEAD_BYTES;
    }
}
