package io.hereabouts.tracker;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;

/**
 * Asks Kafka how far the trackers' consumer group of a generation has come. Every method throws a
 * {@link KafkaException} if Kafka does not answer. Thread-safe.
 */
final class TrackerGroups implements AutoCloseable {

    /**
     * The offsets of one partition of {@code publications}.
     *
     * @param committed the committed offset of the trackers; -1 if they have committed none
     */
    record Offsets(long start, long committed, long end) {

        /** The offset that the trackers read next. */
        long position() {
            return Math.max(start, committed);
        }

        /** How many publications Kafka has deleted before the trackers read them. */
        long lost() {
            return committed < 0 ? 0 : Math.max(0, start - committed);
        }
    }

    private final Admin admin;

    TrackerGroups(KafkaConnection kafka) {
        this.admin = Admin.create(kafka.base("hereabouts-tracker-groups"));
    }

    /**
     * Returns the oldest generation whose publications still exist. That is the current generation, except at the end
     * of a partition expansion.
     */
    TopicCatalogue oldest(TopicCatalogue current) throws InterruptedException {
        Set<String> existing = get(admin.listTopics().names());
        for (int number = 1; number < current.generation().number(); number++) {
            String name = current.at(new Generation(number, 1)).publications();
            if (existing.contains(name)) {
                var description = get(admin.describeTopics(List.of(name)).allTopicNames());
                int partitions = Objects.requireNonNull(description.get(name))
                        .partitions()
                        .size();
                return current.at(new Generation(number, partitions));
            }
        }
        return current;
    }

    /** Returns the offsets of a generation by partition. */
    Map<Integer, Offsets> offsets(TopicCatalogue topics) throws InterruptedException {
        List<TopicPartition> partitions = IntStream.range(0, topics.partitions())
                .mapToObj(partition -> new TopicPartition(topics.publications(), partition))
                .toList();
        Map<TopicPartition, OffsetAndMetadata> committed =
                get(admin.listConsumerGroupOffsets(topics.trackerGroup()).partitionsToOffsetAndMetadata());
        Map<TopicPartition, ListOffsetsResultInfo> starts = list(partitions, OffsetSpec.earliest());
        Map<Integer, Offsets> offsets = new HashMap<>();
        list(partitions, OffsetSpec.latest()).forEach((partition, end) -> {
            OffsetAndMetadata commit = committed.get(partition);
            long start = Objects.requireNonNull(starts.get(partition)).offset();
            offsets.put(partition.partition(), new Offsets(start, commit == null ? -1 : commit.offset(), end.offset()));
        });
        return offsets;
    }

    /** Whether the trackers have committed all publications of a generation. */
    boolean hasProcessedAll(TopicCatalogue topics) throws InterruptedException {
        return offsets(topics).values().stream().allMatch(offsets -> offsets.position() >= offsets.end());
    }

    private Map<TopicPartition, ListOffsetsResultInfo> list(List<TopicPartition> partitions, OffsetSpec spec)
            throws InterruptedException {
        return get(admin.listOffsets(partitions.stream().collect(Collectors.toMap(partition -> partition, any -> spec)))
                .all());
    }

    private static <T> T get(KafkaFuture<T> result) throws InterruptedException {
        try {
            return result.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof KafkaException cause ? cause : new KafkaException(e);
        }
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
    }
}
