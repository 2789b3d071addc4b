package io.hereabouts.runtime.truncation;

import io.hereabouts.runtime.kafka.TopicReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * The loss of the last records of a Kafka partition, after a power cut or an unclean leader election. The
 * repair of a damaged file reports its losses in the same way, although they can be anywhere in a partition.
 *
 * @param leaderEpoch a leader epoch in which the partition still had the records
 * @param from the first offset that is known to be lost
 * @param to the offset after the last record that is known to be lost. Later records may have existed too.
 */
public record Truncation(TopicPartition partition, int leaderEpoch, long from, long to) {

    /** Returns the truncation that {@link TopicReader#validate} finds before a stored offset, if there is one. */
    public static Optional<Truncation> find(
            TopicReader reader, TopicPartition partition, int leaderEpoch, long offset, ListOffsetsResultInfo end) {
        long valid = reader.validate(partition, new OffsetAndMetadata(offset, Optional.of(leaderEpoch), ""), end);
        return valid < offset ? Optional.of(new Truncation(partition, leaderEpoch, valid, offset)) : Optional.empty();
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
