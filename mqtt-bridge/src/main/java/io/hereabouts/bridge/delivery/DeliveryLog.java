package io.hereabouts.bridge.delivery;

import io.hereabouts.model.interest.EdgeId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Random access to the records that sessions wait for: the deliveries of all edges, and retained publications. Results
 * complete on the edge's thread, never within the call and never exceptionally: they wait through an outage.
 */
public interface DeliveryLog {

    /**
     * Consecutive records.
     *
     * @param from the offset that was asked for, unless the log does not have it: then where the log begins
     * @param next the offset after the records; {@code from} at the end of the log
     */
    record Batch(long from, long next, List<ConsumerRecord<byte[], byte[]>> records) {}

    /** Where the deliveries of an edge are. */
    TopicPartition of(EdgeId edge);

    /** The next records from an offset on; does not wait for new ones. A log that does not exist is empty. */
    CompletableFuture<Batch> read(TopicPartition log, long offset);

    /** An offset before which the edge's deliveries have everything for it that was published before this call. */
    CompletableFuture<Long> cut(EdgeId edge);

    /** Frees the space of the edge's deliveries before an offset, if it can. */
    void deleteBefore(EdgeId edge, long offset);
}
