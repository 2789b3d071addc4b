package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.Publication;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Where a message is stored, which is all that is kept of it while it waits for an offline or slow client.
 *
 * @param appendedAt timestamp of the record; tells it from another at its offset in a Kafka topic that was recreated
 * @param expiresAt milliseconds since 1970, or {@link Long#MAX_VALUE}
 * @param size of the record's value, in bytes
 */
public record RecordRef(TopicPartition log, long offset, long appendedAt, long expiresAt, int size) {

    /** What the objects of a decoded message take besides its bytes. */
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

    /** About how much memory the message takes when it is loaded. */
    int loadedBytes() {
        return size + OVERHEAD_BYTES;
    }
}
