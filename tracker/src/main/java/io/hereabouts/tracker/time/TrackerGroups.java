package io.hereabouts.tracker.time;

import static java.util.Objects.requireNonNull;

import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads the progress of the trackers' consumer groups from Kafka. Each generation has its own group. Every method
 * throws a {@link KafkaException} if Kafka does not answer. Thread-safe.
 */
public final class TrackerGroups implements AutoCloseable {

    private final Admin admin;
    private final ConsumerGroups groups;

    public TrackerGroups(KafkaConnection kafka) {
        this.admin = Admin.create(kafka.base("hereabouts-tracker-groups"));
        this.groups = new ConsumerGroups(admin);
    }

    /**
     * Returns the Kafka topics of the oldest generation that the trackers have not left yet. That is the current
     * generation, except at the end of a partition expansion.
     */
    public TopicCatalogue oldest(TopicCatalogue current) throws InterruptedException {
        try {
            return TopicAdmin.trackedGeneration(admin, current);
        } catch (ExecutionException e) {
            throw unchecked(e);
        }
    }

    /** Returns the trackers' offsets in the publications of a generation, by partition. */
    public Map<Integer, ConsumerGroups.Offsets> offsets(TopicCatalogue topics) throws InterruptedException {
        try {
            return groups.offsets(topics.trackerGroup(), topics.publications());
        } catch (ExecutionException e) {
            throw unchecked(e);
        }
    }

    /** Returns whether the trackers have committed all publications of a generation. */
    public boolean hasProcessedAll(TopicCatalogue topics) throws InterruptedException {
        return offsets(topics).values().stream().allMatch(offsets -> offsets.lag() == 0);
    }

    /**
     * Returns a time by Kafka's clock, in epoch milliseconds, before which the trackers have committed all
     * publications. Its distance from the newest publication is at most twice that of the oldest uncommitted one.
     */
    public long backlogSince(TopicCatalogue topics) throws InterruptedException {
        long newest = list(topics, OffsetSpec.maxTimestamp()).values().stream()
                .mapToLong(ListOffsetsResultInfo::timestamp)
                .max()
                .orElse(0);
        Map<Integer, ConsumerGroups.Offsets> committed = offsets(topics);
        for (long age = 1_000; age < newest; age *= 2) {
            if (offsetsAt(topics, newest - age).entrySet().stream().allMatch(first -> {
                ConsumerGroups.Offsets offsets =
                        requireNonNull(committed.get(first.getKey().partition()));
                return offsets.lag() == 0 || first.getValue() <= offsets.position();
            })) {
                return newest - age;
            }
        }
        return 0;
    }

    /** Returns the offset in each partition from which all publications since a time can be read. */
    public Map<TopicPartition, Long> offsetsAt(TopicCatalogue topics, long time) throws InterruptedException {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        list(topics, OffsetSpec.latest()).forEach((partition, end) -> offsets.put(partition, end.offset()));
        list(topics, OffsetSpec.forTimestamp(time)).forEach((partition, first) -> {
            if (first.offset() >= 0) {
                offsets.put(partition, first.offset());
            }
        });
        return offsets;
    }

    private Map<TopicPartition, ListOffsetsResultInfo> list(TopicCatalogue topics, OffsetSpec spec)
            throws InterruptedException {
        try {
            return request(topics.publications(), topics.partitions(), spec).get();
        } catch (ExecutionException e) {
            throw unchecked(e);
        }
    }

    /** Requests the end offset and the leader epoch of each partition of the changelog. */
    public Future<Map<TopicPartition, ListOffsetsResultInfo>> changelogEnds(TopicCatalogue topics) {
        return request(topics.trackerChangelog().name(), topics.partitions(), OffsetSpec.latest());
    }

    private Future<Map<TopicPartition, ListOffsetsResultInfo>> request(String topic, int partitions, OffsetSpec spec) {
        return admin.listOffsets(IntStream.range(0, partitions)
                        .boxed()
                        .collect(Collectors.toMap(each -> new TopicPartition(topic, each), each -> spec)))
                .all();
    }

    private static KafkaException unchecked(ExecutionException e) {
        return e.getCause() instanceof KafkaException cause ? cause : new KafkaException(e);
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
    }
}
