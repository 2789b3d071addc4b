package io.hereabouts.bridge.delivery;

import io.hereabouts.model.interest.EdgeId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Random access to the logs from which sessions load their queued messages. A log is a partition with the deliveries of
 * an edge, or with retained publications.
 *
 * <p>The returned futures complete on the edge loop, and never within the call. They never fail: during an outage they
 * stay incomplete.
 */
public interface DeliveryLog {
    /** The maximum number of records that a {@linkplain #lookUp lookup} in Kafka returns. */
    int LOOKUP_RECORDS = 128;

    /**
     * Consecutive records of a log.
     *
     * @param from the requested offset, or the first offset of the log if the requested one is out of range
     * @param next the offset after the records; equal to {@code from} at the end of the log
     */
    record Batch(long from, long next, List<ConsumerRecord<byte[], byte[]>> records) {}

    /** Returns the partition that contains the deliveries of an edge. */
    TopicPartition of(EdgeId edge);

    /**
     * Reads a batch of records from the offset on, without waiting for new records. A log that does not exist is
     * treated as empty.
     */
    CompletableFuture<Batch> read(TopicPartition log, long offset);

    /**
     * Reads like {@link #read} for a caller that needs only this record. The batch is short, and thousands of lookups
     * may be under way at once.
     */
    default CompletableFuture<Batch> lookUp(RecordRef ref) {
        return read(ref.log(), ref.offset());
    }

    /**
     * Checks a position for log truncation. Returns the position's offset if the log has lost no record before it, and
     * otherwise the first offset that the log uses again.
     */
    default CompletableFuture<Long> validate(LogPosition position) {
        return read(of(position.edge()), position.offset()).thenApply(batch -> position.offset());
    }

    /**
     * Returns the cut of an edge's deliveries: an offset such that the deliveries of all publications from before this
     * call lie below it. The future completes when the routers have processed these publications.
     */
    CompletableFuture<Long> cut(EdgeId edge);

    /**
     * Returns whether the log is known to begin after a record, without waiting for Kafka. The answer can be false for
     * some seconds after the deletion, and the first time that a log of another edge is asked about.
     */
    default boolean hasDeleted(RecordRef ref) {
        return false;
    }

    /** Tries to delete the edge's deliveries before an offset. A failure is ignored. */
    void deleteBefore(EdgeId edge, long offset);

    /** Writes records to this edge's deliveries. */
    interface Appender {
        /** Returns the offset of the record. Unlike the other futures, the result fails if Kafka refuses the record. */
        CompletableFuture<Long> append(ProducerRecord<byte[], byte[]> record);
    }

    /** Returns the writer for {@code Parking}; empty if this log, such as a journal, cannot park messages. */
    default Optional<Appender> appender() {
        return Optional.empty();
    }
}
