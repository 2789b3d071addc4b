package io.hereabouts.runtime.truncation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * The loss of the last records of a Kafka partition, after a power cut or an unclean leader election.
 *
 * @param leaderEpoch a leader epoch in which the partition still had the records
 * @param from the first offset that is known to be lost
 * @param to the offset after the last record that is known to be lost. Later records may have existed too.
 */
public record Truncation(TopicPartition partition, int leaderEpoch, long from, long to) {

    /**
     * Asks the leader of a partition whether it still has the records before an offset, even if newer records have
     * since been written beyond that offset (KIP-320). Moves the consumer's position.
     *
     * @param consumer a consumer that has the partition assigned, has fetched its end offset and thus knows its leader,
     *     and does not reset its offsets by itself
     * @param leaderEpoch a leader epoch in which the partition had reached the offset. It must be lower than the current
     *     leader epoch.
     * @throws org.apache.kafka.common.KafkaException if the leader does not answer
     */
    public static Optional<Truncation> find(
            KafkaConsumer<?, ?> consumer, TopicPartition partition, int leaderEpoch, long offset) {

        consumer.seek(partition, new OffsetAndMetadata(offset, Optional.of(leaderEpoch), ""));
        try {
            consumer.position(partition);
            return Optional.empty();
        } catch (LogTruncationException e) {
            // Without this seek, the consumer would throw the exception again in a later call.
            consumer.seek(partition, offset);
            OffsetAndMetadata divergent = e.divergentOffsets().get(partition);
            return Optional.of(
                    new Truncation(partition, leaderEpoch, divergent == null ? 0 : divergent.offset(), offset));
        }
    }

    /** Returns the truncations that a consumer has found, except in partitions where Kafka could not locate them. */
    public static List<Truncation> of(LogTruncationException found) {
        List<Truncation> all = new ArrayList<>();
        found.divergentOffsets()
                .forEach((partition, divergent) -> all.add(new Truncation(
                        partition,
                        divergent.leaderEpoch().orElse(0),
                        divergent.offset(),
                        found.offsetOutOfRangePartitions().getOrDefault(partition, divergent.offset()))));
        return all;
    }

    @Override
    public String toString() {
        return partition + " (at least offsets " + from + " to " + (to - 1) + ")";
    }
}
