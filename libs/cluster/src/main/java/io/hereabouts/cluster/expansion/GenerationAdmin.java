package io.hereabouts.cluster.expansion;

import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicRefusedException;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Kafka admin operations that a partition expansion needs. Not thread-safe. */
final class GenerationAdmin implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GenerationAdmin.class);
    private static final int TIMEOUT_MILLIS = 10_000;

    private final KafkaConnection kafka;
    private final Admin admin;
    private final ConsumerGroups consumerGroups;

    GenerationAdmin(KafkaConnection kafka) {
        this.kafka = kafka;
        this.admin = Admin.create(kafka.base("hereabouts-expand"));
        this.consumerGroups = new ConsumerGroups(admin);
    }

    /** Returns whether the consumer group has members and has finished rebalancing. */
    boolean isStable(String group) throws ExecutionException, InterruptedException {
        return consumerGroups.isStable(group);
    }

    /** Returns whether the consumer group has no members or does not exist. */
    boolean isEmpty(String group) throws ExecutionException, InterruptedException {
        return consumerGroups.members(group).orElse(0) == 0;
    }

    /** Returns the end offset of each partition of the generation's Kafka topic {@code publications}. */
    Map<TopicPartition, Long> ends(TopicCatalogue topics) throws ExecutionException, InterruptedException {
        Map<TopicPartition, OffsetSpec> wanted =
                publications(topics).stream().collect(Collectors.toMap(Function.identity(), p -> OffsetSpec.latest()));
        Map<TopicPartition, Long> ends = new HashMap<>();
        for (Map.Entry<TopicPartition, ListOffsetsResultInfo> end :
                admin.listOffsets(wanted).all().get().entrySet()) {
            ends.put(end.getKey(), end.getValue().offset());
        }
        return ends;
    }

    /**
     * Returns the consumer group's lag in the generation's Kafka topic {@code publications}, summed over all
     * partitions.
     */
    long lag(String group, TopicCatalogue topics) throws ExecutionException, InterruptedException {
        return consumerGroups.lag(group, topics.publications());
    }

    /**
     * Returns whether the trackers still have to process publications of the generation. Returns false if their
     * consumer group has no committed offsets, so that a system without a tracker does not wait for one.
     */
    boolean hasTrackerBacklog(TopicCatalogue topics) throws ExecutionException, InterruptedException {
        var partitions = consumerGroups
                .offsets(topics.trackerGroup(), topics.publications())
                .values();
        return partitions.stream().anyMatch(offsets -> offsets.committed() >= 0)
                && partitions.stream().anyMatch(offsets -> offsets.lag() > 0);
    }

    /**
     * Makes the generation's Kafka topic {@code publications} reject all writes, by setting {@code max.message.bytes}
     * to 1. Returns when a probe has been rejected in every partition. A producer that does not know of the next
     * generation then gets an error, and not an acknowledgement for a publication that no router will read.
     */
    void closeForWrites(TopicCatalogue topics) throws ExecutionException, InterruptedException {
        lowerLimit(topics, new AlterConfigsOptions());
        Map<String, Object> settings = kafka.producer("hereabouts-expand-probe");
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS);
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS / 2);
        Set<TopicPartition> open = new HashSet<>(publications(topics));
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(settings)) {
            while (!open.isEmpty()) {
                for (TopicPartition partition : Set.copyOf(open)) {
                    if (isClosed(producer, partition)) {
                        open.remove(partition);
                    }
                }
            }
        }
    }

    /**
     * Checks that Kafka would allow {@link #closeForWrites}. Changes nothing.
     *
     * @throws TopicRefusedException if an ACL or a policy forbids it
     */
    void requireClosable(TopicCatalogue topics) throws ExecutionException, InterruptedException {
        lowerLimit(topics, new AlterConfigsOptions().validateOnly(true));
    }

    private void lowerLimit(TopicCatalogue topics, AlterConfigsOptions options)
            throws ExecutionException, InterruptedException {
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, topics.publications());
        AlterConfigOp limit = new AlterConfigOp(
                new ConfigEntry(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, TopicCatalogue.CLOSED_BYTES),
                AlterConfigOp.OpType.SET);
        try {
            admin.incrementalAlterConfigs(Map.of(topic, List.of(limit)), options)
                    .all()
                    .get();
        } catch (ExecutionException e) {
            throwIfRefused(
                    e, "set max.message.bytes=1 on Kafka topic " + topic.name() + ", which closes it for writes");
            throw e;
        }
    }

    private static void throwIfRefused(ExecutionException e, String action) {
        if (e.getCause() instanceof AuthorizationException) {
            throw new TopicRefusedException("not authorized to " + action + "; 'hereabouts topics plan --expand-to N'"
                    + " prints the ACLs that an expansion needs");
        }
        if (e.getCause() instanceof ApiException refusal && !(refusal instanceof RetriableException)) {
            throw new TopicRefusedException("Kafka refuses to " + action + ": " + refusal.getMessage());
        }
    }

    private static boolean isClosed(KafkaProducer<byte[], byte[]> producer, TopicPartition partition)
            throws ExecutionException, InterruptedException {
        try {
            producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), Keys.probe(), null))
                    .get();
            return false;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RecordTooLargeException) {
                return true;
            }
            throw e;
        }
    }

    /** Returns whether any of these Kafka topics exists. */
    boolean existsAnyTopic(List<String> topics) throws ExecutionException, InterruptedException {
        return admin.listTopics().names().get().stream().anyMatch(topics::contains);
    }

    OptionalInt partitionsOf(String topic) throws ExecutionException, InterruptedException {
        return TopicAdmin.partitionsOf(admin, topic).map(OptionalInt::of).orElse(OptionalInt.empty());
    }

    /** Returns whether any of these consumer groups exists, with or without members. */
    boolean existsAnyGroup(List<String> groups) throws ExecutionException, InterruptedException {
        return admin.listGroups().all().get().stream().anyMatch(group -> groups.contains(group.groupId()));
    }

    void deleteTopic(String topic) throws ExecutionException, InterruptedException {
        try {
            unlessGone(admin.deleteTopics(List.of(topic)).all());
        } catch (ExecutionException e) {
            throwIfRefused(e, "delete Kafka topic " + topic);
            throw e;
        }
    }

    /**
     * Deletes a consumer group of an obsolete generation. If the group still has members, tries to remove them and
     * returns false, so that the caller can retry.
     */
    boolean deleteGroup(String group) throws ExecutionException, InterruptedException {
        try {
            unlessGone(admin.deleteConsumerGroups(List.of(group)).all());
            return true;
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof GroupNotEmptyException)) {
                throwIfRefused(e, "delete consumer group " + group);
                throw e;
            }
            removeMembers(group);
            return false;
        }
    }

    /**
     * Tries to remove all members of a consumer group. A member that joined just before its Kafka topics were deleted
     * would otherwise stay for a minute while it tries to commit.
     */
    private void removeMembers(String group) throws InterruptedException {
        try {
            admin.removeMembersFromConsumerGroup(group, new RemoveMembersFromConsumerGroupOptions())
                    .all()
                    .get();
        } catch (ExecutionException e) {
            LOG.debug("Failed to remove the members of consumer group {}; waiting for them to leave", group, e);
        }
    }

    private static void unlessGone(KafkaFuture<Void> deletion) throws ExecutionException, InterruptedException {
        try {
            deletion.get();
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof UnknownTopicOrPartitionException
                    || e.getCause() instanceof GroupIdNotFoundException)) {
                throw e;
            }
        }
    }

    private static List<TopicPartition> publications(TopicCatalogue topics) {
        return TopicAdmin.partitions(topics.publications(), topics.partitions());
    }

    @Override
    public void close() {
        admin.close(Duration.ofSeconds(5));
    }
}
