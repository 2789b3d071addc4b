package io.hereabouts.bridge.delivery;

import io.hereabouts.model.interest.EdgeId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Random access to the records that sessions wait for: the deliveries of all edges, and retained publications. Results
 * complete on the edge loop, never within the call and never exceptionally: they wait through an outage.
 */
public interface DeliveryLog {

    /**
     * Consecutive records of a log.
     *
     * @param from the requested offset, or the first offset of the log if the requested one is out of range
     * @param next the offset after the records; equal to {@code from} at the end of the log
     */
    record Batch(long from, long next, List<ConsumerRecord<byte[], byte[]>> records) {}

    /** The partition that holds the deliveries of an edge. */
    TopicPartition of(EdgeId edge);

    /** The next records from an offset on; does not wait for new ones. A log that does not exist is empty. */
    CompletableFuture<Batch> read(TopicPartition log, long offset);

    /** Finds an offset of the edge's deliveries. All publications from before this call are delivered below it. */
    CompletableFuture<Long> cut(EdgeId edge);

    /** Tries to delete the edge's deliveries before an offset. A failure is ignored. */
    void deleteBefore(EdgeId edge, long offset);
}
