package io.hereabouts.cluster.publish;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Maps;
import io.hereabouts.runtime.kafka.ConsumerGroups.Offsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;

/**
 * One measurement of the lag of several consumer groups in one Kafka topic. The groups share each request, because a
 * slow measurement makes a {@link LagWindow} grow slowly, and leaves the consumers without work. Thread-safe.
 */
final class LagQuery {

    private final List<TopicPartition> partitions;
    private final DescribeConsumerGroupsResult descriptions;
    private final ListConsumerGroupOffsetsResult commits;
    private final ListOffsetsResult starts;
    private final ListOffsetsResult ends;

    private LagQuery(Admin admin, List<String> groups, List<TopicPartition> partitions) {
        this.partitions = partitions;
        this.descriptions = admin.describeConsumerGroups(groups);
        this.commits = admin.listConsumerGroupOffsets(Maps.toMap(groups, _ -> new ListConsumerGroupOffsetsSpec()));
        this.starts = admin.listOffsets(Maps.toMap(partitions, _ -> OffsetSpec.earliest()));
        this.ends = admin.listOffsets(Maps.toMap(partitions, _ -> OffsetSpec.latest()));
    }

    /** Sends the requests, without waiting for the answers. */
    static LagQuery send(Admin admin, List<String> groups, List<TopicPartition> partitions) {
        return new LagQuery(admin, groups, partitions);
    }

    /**
     * Waits for the offsets of one of the groups, by partition. They are empty if the group has no members.
     *
     * @throws ExecutionException if Kafka does not answer, or refuses to describe this group
     */
    Optional<Map<Integer, Offsets>> offsetsOf(String group) throws ExecutionException, InterruptedException {
        if (!hasMembers(group)) {
            return Optional.empty();
        }
        Map<TopicPartition, OffsetAndMetadata> committed =
                commits.partitionsToOffsetAndMetadata(group).get();
        Map<Integer, Offsets> offsets = new HashMap<>();
        for (TopicPartition partition : partitions) {
            OffsetAndMetadata commit = committed.get(partition);
            long start = starts.partitionResult(partition).get().offset();
            long end = ends.partitionResult(partition).get().offset();
            offsets.put(partition.partition(), new Offsets(start, commit == null ? -1 : commit.offset(), end));
        }
        return Optional.of(offsets);
    }

    private boolean hasMembers(String group) throws ExecutionException, InterruptedException {
        try {
            return !requireNonNull(descriptions.describedGroups().get(group))
                    .get()
                    .members()
                    .isEmpty();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof GroupIdNotFoundException) {
                return false;
            }
            throw e;
        }
    }
}
