package io.hereabouts.router;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongConsumer;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resets to the oldest publication when Kafka has deleted the next one, and counts what was lost. A reset policy of
 * Kafka Streams would count nothing. It would also leave the group's offset, the edges' routing watermark, where it was
 * until something is published. One stream thread.
 */
class SkippingConsumer extends KafkaConsumer<byte[], byte[]> {

    private static final Logger LOG = LoggerFactory.getLogger(SkippingConsumer.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final String publications;
    private final LongConsumer lost;

    /**
     * @param publications the Kafka topic in which it may skip; a gap in another one is the caller's
     * @param lost takes how many publications were lost
     */
    SkippingConsumer(Map<String, Object> config, String publications, LongConsumer lost) {
        super(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        this.publications = publications;
        this.lost = lost;
    }

    @Override
    public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
        try {
            return super.poll(timeout);
        } catch (OffsetOutOfRangeException gap) {
            if (!gap.partitions().stream()
                    .allMatch(partition -> partition.topic().equals(publications))) {
                throw gap;
            }
            return skip(gap.offsetOutOfRangePartitions());
        }
    }

    /**
     * Always leaves the group. Kafka Streams would let a thread that has died stay in it, and nobody would route its
     * partitions until the session timeout is over.
     */
    @Override
    public void close(CloseOptions options) {
        super.close(options.withGroupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
    }

    private ConsumerRecords<byte[], byte[]> skip(Map<TopicPartition, Long> positions) {
        Map<TopicPartition, OffsetAndMetadata> oldest = new HashMap<>();
        try {
            beginningOffsets(positions.keySet(), TIMEOUT)
                    .forEach((partition, offset) -> oldest.put(partition, new OffsetAndMetadata(offset)));
            // Kafka Streams would not, in a partition of which its task has processed nothing yet
            commitSync(oldest, TIMEOUT);
        } catch (RebalanceInProgressException | CommitFailedException | TimeoutException e) {
            LOG.debug("the next poll will find the same gap: {}", e.toString());
            return ConsumerRecords.empty();
        }
        oldest.forEach((partition, to) -> {
            long from = positions.getOrDefault(partition, to.offset());
            long deleted = Math.max(0, to.offset() - from);
            LOG.error(
                    "{}: offset {} is gone: {} publications were deleted before they were routed; continuing at {}",
                    partition,
                    from,
                    deleted,
                    to.offset());
            lost.accept(deleted);
            seek(partition, to);
        });
        // without these Kafka Streams would commit the former position again
        return new ConsumerRecords<>(Map.of(), oldest);
    }
}
