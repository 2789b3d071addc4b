package io.hereabouts.runtime.kafka;

import static java.util.Objects.requireNonNull;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.status.TrackerStatus;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Reads the members and the lag of consumer groups, from outside the groups. Every method blocks, and throws an
 * {@link ExecutionException} if Kafka does not answer or a Kafka topic does not exist. Thread-safe.
 */
public final class ConsumerGroups {

    /**
     * The offsets of a group in one partition.
     *
     * @param start the offset of the first record that Kafka still has
     * @param committed the committed offset of the group; -1 if the group has committed none
     * @param end the offset after the last record
     */
    public record Offsets(long start, long committed, long end) {

        /** Returns the offset that the group reads next. */
        public long position() {
            return Math.max(start, committed);
        }

        /** Returns the number of offsets that the group has not committed yet. */
        public long lag() {
            return Math.max(0, end - position());
        }

        /** Returns the number of records that Kafka deleted before the group read them. */
        public long lost() {
            return committed < 0 ? 0 : Math.max(0, start - committed);
        }
    }

    /**
     * The progress of the trackers, which are the Kafka Streams instances that compute the latest state of entities.
     *
     * @param group the consumer group that the trackers must currently use
     * @param members the number of stream threads in that group; empty if the group does not exist
     * @param lag the number of publications that the trackers have not committed
     * @param statuses the distinct statuses that the trackers have last reported
     */
    public record Trackers(String group, OptionalInt members, long lag, List<TrackerStatus> statuses) {

        public boolean areRunning() {
            return members.orElse(0) > 0;
        }
    }

    private final Admin admin;

    /**
     * Creates a reader that sends its requests through {@code admin}. The caller remains responsible for closing that
     * client.
     */
    public ConsumerGroups(Admin admin) {
        this.admin = admin;
    }

    /** Returns the number of members of a consumer group, or empty if the group does not exist. */
    public OptionalInt members(String group) throws ExecutionException, InterruptedException {
        return describe(group).stream()
                .mapToInt(found -> found.members().size())
                .findFirst();
    }

    /** Returns whether a consumer group has members and is not rebalancing. */
    public boolean isStable(String group) throws ExecutionException, InterruptedException {
        return describe(group)
                .filter(found -> found.groupState() == GroupState.STABLE
                        && !found.members().isEmpty())
                .isPresent();
    }

    private Optional<ConsumerGroupDescription> describe(String group) throws ExecutionException, InterruptedException {
        try {
            return Optional.ofNullable(
                    admin.describeConsumerGroups(List.of(group)).all().get().get(group));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof GroupIdNotFoundException) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /**
     * Returns the lag of a group in a Kafka topic, summed over all partitions. A partition without a committed offset
     * counts from its first record. Transaction markers have offsets too, so the lag of an idle group on a
     * transactional Kafka topic can be 1 for each partition.
     */
    public long lag(String group, String topic) throws ExecutionException, InterruptedException {
        return offsets(group, topic).values().stream().mapToLong(Offsets::lag).sum();
    }

    /** Returns whether a Kafka topic has a record from before this time that the group has not committed. */
    public boolean isBehind(String group, String topic, Instant time) throws ExecutionException, InterruptedException {
        Map<Integer, Offsets> offsets = offsets(group, topic);
        var newer = list(TopicAdmin.partitions(topic, offsets.size()), OffsetSpec.forTimestamp(time.toEpochMilli()));
        return newer.entrySet().stream().anyMatch(partition -> {
            Offsets ofGroup = requireNonNull(offsets.get(partition.getKey().partition()));
            long firstNewer = partition.getValue().offset();
            return ofGroup.position() < (firstNewer < 0 ? ofGroup.end() : firstNewer);
        });
    }

    /** Returns the offsets of a group in a Kafka topic, by partition. */
    public Map<Integer, Offsets> offsets(String group, String topic) throws ExecutionException, InterruptedException {
        int count = TopicAdmin.partitionsOf(admin, topic)
                .orElseThrow(() -> new ExecutionException(
                        new UnknownTopicOrPartitionException("Kafka topic " + topic + " does not exist")));
        List<TopicPartition> partitions = TopicAdmin.partitions(topic, count);
        Map<TopicPartition, OffsetAndMetadata> committed = admin.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get();
        Map<TopicPartition, ListOffsetsResultInfo> starts = list(partitions, OffsetSpec.earliest());
        Map<Integer, Offsets> offsets = new HashMap<>();
        list(partitions, OffsetSpec.latest()).forEach((partition, end) -> {
            OffsetAndMetadata commit = committed.get(partition);
            long start = requireNonNull(starts.get(partition)).offset();
            offsets.put(partition.partition(), new Offsets(start, commit == null ? -1 : commit.offset(), end.offset()));
        });
        return offsets;
    }

    private Map<TopicPartition, ListOffsetsResultInfo> list(List<TopicPartition> partitions, OffsetSpec spec)
            throws ExecutionException, InterruptedException {
        return admin.listOffsets(partitions.stream().collect(Collectors.toMap(each -> each, each -> spec)))
                .all()
                .get();
    }

    /**
     * Returns the progress of the trackers. At the end of a partition expansion, the trackers still use the consumer
     * group of the {@linkplain TopicAdmin#trackedGeneration old generation}, and the lag includes both generations.
     *
     * @param current the names of the Kafka topics in the current generation
     */
    public Trackers trackers(TopicCatalogue current) throws ExecutionException, InterruptedException {
        TopicCatalogue oldest = TopicAdmin.trackedGeneration(admin, current);
        long lag = lag(oldest.trackerGroup(), oldest.publications());
        if (!oldest.equals(current)) {
            lag += lag(current.trackerGroup(), current.publications());
        }
        return new Trackers(oldest.trackerGroup(), members(oldest.trackerGroup()), lag, trackerStatuses(current));
    }

    /** Returns the distinct statuses that the trackers have last reported, even if no tracker is running now. */
    public List<TrackerStatus> trackerStatuses(TopicCatalogue topics) throws ExecutionException, InterruptedException {
        return TrackerStatus.of(commits(topics.eventForwarderGroup()));
    }

    /** Returns the last commit of a group in each partition in which it has committed an offset. */
    public List<OffsetAndMetadata> commits(String group) throws ExecutionException, InterruptedException {
        return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().values().stream()
                .filter(Objects::nonNull)
                .toList();
    }
}
