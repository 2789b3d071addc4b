package io.hereabouts.world.feed;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.ChangeSetHeader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.world.ChangeSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/**
 * One-off reads of the Kafka topic {@code entities}, whose memory does not depend on the size of the world model. The
 * methods throw a {@link KafkaException} if the Kafka topic does not exist, or Kafka does not answer. Stateless.
 */
public record EntitiesTopic(KafkaConnection kafka, TopicCatalogue topics) {

    private static final String CLIENT_ID = "hereabouts-entities-scan";

    /** The factor by which {@link #lastVersion} widens its search, and the number of offsets that it reads first. */
    private static final int TAIL_FACTOR = 8;

    /** Returns the id that Kafka has given to the topic, which tells this world model from those of other systems. */
    public String id() throws InterruptedException {
        try (Admin admin = Admin.create(KafkaPing.withShortTimeouts(kafka, CLIENT_ID))) {
            return admin.describeTopics(List.of(topics.entities())).allTopicNames().get().values().stream()
                    .findFirst()
                    .orElseThrow()
                    .topicId()
                    .toString();
        } catch (ExecutionException e) {
            throw new KafkaException("cannot describe Kafka topic " + topics.entities() + ": " + e.getCause(), e);
        }
    }

    /** Returns the version of the last committed change set, or 0. Reads only the last records of each partition. */
    public long lastVersion() {
        try (TopicReader reader = TopicReader.withoutWaiting(kafka, CLIENT_ID)) {
            Map<TopicPartition, Long> ends = reader.assign(topics.entities()).endOffsets();
            Map<TopicPartition, Long> starts = reader.consumer().beginningOffsets(ends.keySet());
            Map<Integer, Long> versions = new HashMap<>();
            // A partition can end with transaction markers, probes and aborted records, which have no version.
            for (long tail = TAIL_FACTOR; !ends.isEmpty(); tail *= TAIL_FACTOR) {
                Map<TopicPartition, Long> withEarlierRecords = new HashMap<>();
                for (Map.Entry<TopicPartition, Long> end : ends.entrySet()) {
                    long start = starts.getOrDefault(end.getKey(), 0L);
                    reader.consumer().seek(end.getKey(), Math.max(start, end.getValue() - tail));
                    if (end.getValue() - tail > start) {
                        withEarlierRecords.put(end.getKey(), end.getValue());
                    }
                }
                reader.readToEnd(record -> versions.merge(record.partition(), versionOf(record), Math::max));
                withEarlierRecords.keySet().removeIf(partition -> versions.getOrDefault(partition.partition(), 0L) > 0);
                ends = withEarlierRecords;
            }
            return versions.values().stream().reduce(0L, Math::max);
        }
    }

    private static long versionOf(ConsumerRecord<byte[], byte[]> record) {
        try {
            return ChangeSetHeader.of(record.headers())
                    .map(ChangeSetHeader::version)
                    .orElse(0L);
        } catch (UndecodableException e) {
            return 0;
        }
    }

    /**
     * Passes on small change sets that, applied in order to an empty world model, give the newest version. The result
     * contains each change set of a writer completely or not at all, as that of an {@link EntitiesFeed} does.
     */
    public void replay(Consumer<ChangeSet> each) {
        try (TopicReader reader = TopicReader.openUnfiltered(kafka.committedConsumer(CLIENT_ID))) {
            List<TopicPartition> partitions = reader.partitionsOf(topics.entities());
            try (var changeSets = new ChangeSetReader(kafka, reader.assign(partitions), partitions, () -> {})) {
                changeSets.load(change -> {
                    ChangeSet.Builder one = ChangeSet.builder();
                    change.accept(one);
                    each.accept(one.build());
                });
            }
        }
    }
}
