package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.Publication;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * The position of a message in a log. Nothing else is kept of a message that waits for an offline or slow client.
 *
 * @param appendedAt the record's timestamp, which distinguishes it from a record at the same offset of a recreated
 *     topic
 * @param expiresAt milliseconds since 1970, or {@link Long#MAX_VALUE} for never
 * @param size the bytes of the record's value
 */
public record RecordRef(TopicPartition log, long offset, long appendedAt, long expiresAt, int size) {

    /** The memory that the objects of a decoded message take in addition to its bytes. */
    private static final int OVERHEAD_BYTES = 256;

    /** Refers to a record that holds the publication. */
    public static RecordRef of(TopicPartition log, ConsumerRecord<byte[], byte[]> record, Publication publication) {
        long expiresAt = Expiry.of(publication, record.timestamp());
        return new RecordRef(log, record.offset(), record.timestamp(), expiresAt, record.value().length);
    }

    /** Describes a message of QoS 0 that is in no log. Such a message is never stored or loaded. */
    static RecordRef unstored(Publication publication) {
        int size = publication.getTopic().length() + publication.getPayload().remaining();
        return new RecordRef(new TopicPartition("", 0), -1, publication.getEventTime(), Long.MAX_VALUE, size);
    }

    RecordRef withoutExpiry() {
        return expiresAt == Long.MAX_VALUE ? this : new RecordRef(log, offset, appendedAt, Long.MAX_VALUE, size);
    }

    /** About how much memory the message takes when it is loaded. */
    int loadedBytes() {
        return size + OVERHEAD_BYTES;
    }
}
