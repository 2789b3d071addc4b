package io.hereabouts.runtime.kafka;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Reads how far a consumer group is behind, from outside the group. Stateless. */
public final class GroupLag {

    private GroupLag() {}

    /**
     * Returns the number of offsets in a Kafka topic that the group has not committed, summed over all partitions. A
     * partition without a committed offset counts from its first record. Transaction markers have offsets too, so the
     * lag of an idle group on a transactional Kafka topic can be 1 for each partition. Blocks.
     *
     * @throws ExecutionException if Kafka does not answer, or the Kafka topic does not exist
     */
    public static long of(Admin admin, String group, String topic) throws ExecutionException, InterruptedException {
        List<TopicPartition> partitions = Objects.requireNonNull(admin.describeTopics(List.of(topic))
                        .allTopicNames()
                        .get()
                        .get(topic))
                .partitions()
                .stream()
                .map(each -> new TopicPartition(topic, each.partition()))
                .toList();
        Map<TopicPartition, OffsetAndMetadata> committed = admin.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get();
        Map<TopicPartition, ListOffsetsResultInfo> first = offsets(admin, partitions, OffsetSpec.earliest());
        Map<TopicPartition, ListOffsetsResultInfo> end = offsets(admin, partitions, OffsetSpec.latest());
        long lag = 0;
        for (TopicPartition partition : partitions) {
            OffsetAndMetadata position = committed.get(partition);
            long from = Math.max(
                    Objects.requireNonNull(first.get(partition)).offset(), position == null ? 0 : position.offset());
            lag += Math.max(0, Objects.requireNonNull(end.get(partition)).offset() - from);
        }
        return lag;
    }

    private static Map<TopicPartition, ListOffsetsResultInfo> offsets(
            Admin admin, List<TopicPartition> partitions, OffsetSpec which)
            throws ExecutionException, InterruptedException {
        return admin.listOffsets(partitions.stream().collect(Collectors.toMap(each -> each, each -> which)))
                .all()
                .get();
    }
}
