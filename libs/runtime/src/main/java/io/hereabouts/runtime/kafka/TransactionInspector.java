package io.hereabouts.runtime.kafka;

import static java.util.Objects.requireNonNull;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.FinalizedVersionRange;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the transactions about which a partition and the transaction coordinator disagree, as they do after either of
 * them has lost the end of its log. Kafka never resolves such a disagreement by itself. The inspector sees only the
 * partitions that the Kafka user may read, and the transactional ids that the user may describe. Thread-safe.
 */
public final class TransactionInspector implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionInspector.class);
    private static final String OFFSETS = "__consumer_offsets";
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final Duration MARKER_TIMEOUT = Duration.ofSeconds(2);

    /** The state of a producer in one partition. */
    public record PartitionProducer(TopicPartition partition, ProducerState state) {
        /** Returns the first offset of the producer's open transaction, or -1 if it has none. */
        public long startOffset() {
            return state.currentTransactionStartOffset().orElse(-1);
        }

        private boolean isAheadOf(TransactionDescription coordinator) {
            return state.producerId() == coordinator.producerId()
                    && state.producerEpoch() > coordinator.producerEpoch();
        }

        /**
         * Returns whether the coordinator will not write a marker that ends the open transaction (KIP-664).
         *
         * @param markersBumpEpoch whether a marker needs a higher epoch than its transaction (KIP-890)
         */
        boolean isAbandonedBy(TransactionDescription coordinator, boolean markersBumpEpoch) {
            return !coordinator.topicPartitions().contains(partition)
                    || isAheadOf(coordinator)
                    || (markersBumpEpoch
                            && isEnding(coordinator)
                            && state.producerEpoch() == coordinator.producerEpoch());
        }
    }

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final Admin admin;

    /** The beginning of the names of the trackers' consumer groups and changelogs in all generations. */
    private final String trackers;

    public TransactionInspector(KafkaConnection kafka, String clientId, TopicCatalogue topics) {
        Map<String, Object> settings = kafka.base(clientId);
        settings.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS);
        settings.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS);
        this.kafka = kafka;
        this.topics = topics;
        this.trackers = topics.prefix() + "tracker";
        this.admin = Admin.create(settings);
    }

    /** Returns the producers of this system that have a hanging transaction. */
    public List<PartitionProducer> hanging() throws ExecutionException, InterruptedException {
        List<PartitionProducer> open = producers().stream()
                .filter(producer -> producer.startOffset() >= 0)
                .toList();
        if (open.isEmpty()) {
            return open;
        }
        Map<Long, String> ids = new HashMap<>();
        ListTransactionsOptions filter = new ListTransactionsOptions()
                .filterProducerIds(
                        open.stream().map(each -> each.state().producerId()).toList());
        admin.listTransactions(filter).all().get().forEach(each -> ids.put(each.producerId(), each.transactionalId()));
        Map<String, TransactionDescription> described =
                admin.describeTransactions(ids.values()).all().get();
        FinalizedVersionRange version = admin.describeFeatures()
                .featureMetadata()
                .get()
                .finalizedFeatures()
                .get("transaction.version");
        boolean markersBumpEpoch = version != null && version.maxVersionLevel() >= 2;

        List<PartitionProducer> hanging = new ArrayList<>();
        for (PartitionProducer producer : open) {
            String id = ids.get(producer.state().producerId());
            if (id == null
                    ? areAllCoordinatorsOnline() && isOurs(producer)
                    : id.startsWith(topics.prefix())
                            && producer.isAbandonedBy(requireNonNull(described.get(id)), markersBumpEpoch)) {
                hanging.add(producer);
            }
        }
        // Healthy transactions may have ended before their coordinator answered.
        if (!hanging.isEmpty()) {
            hanging.retainAll(producers());
        }
        return hanging;
    }

    private boolean areAllCoordinatorsOnline() throws ExecutionException, InterruptedException {
        return admin
                .describeTopics(topicsMatching("__transaction_state"::equals))
                .allTopicNames()
                .get()
                .values()
                .stream()
                .anyMatch(topic -> topic.partitions().stream().allMatch(partition -> partition.leader() != null));
    }

    /** Decides by its records whether a transaction that no coordinator knows belongs to this system. */
    private boolean isOurs(PartitionProducer producer) {
        if (!producer.partition().topic().equals(OFFSETS)) {
            return true;
        }
        try (TopicReader reader = TopicReader.open(kafka.consumer("hereabouts-transaction-reader"))) {
            reader.assign(List.of(producer.partition())).consumer().seek(producer.partition(), producer.startOffset());
            // In the key of a committed offset, the group id follows a version and a length of two bytes each.
            return reader.poll(Duration.ofMillis(TIMEOUT_MILLIS)).stream()
                    .anyMatch(record -> record.offset() == producer.startOffset()
                            && new String(record.key(), StandardCharsets.ISO_8859_1).startsWith(trackers, 4));
        }
    }

    /** Aborts a result of {@link #hanging}. The Kafka user needs the permission Alter on the cluster. */
    void abort(PartitionProducer hanging) throws ExecutionException, InterruptedException {
        ProducerState state = hanging.state();
        admin.abortTransaction(new AbortTransactionSpec(
                        hanging.partition(),
                        state.producerId(),
                        (short) state.producerEpoch(),
                        state.coordinatorEpoch().orElse(0)))
                .all()
                .get();
    }

    /**
     * Returns whether Kafka knows a transactional id.
     *
     * @throws ExecutionException caused by an {@code UnsupportedVersionException} if Kafka lacks DescribeTransactions
     */
    public boolean exists(String id) throws ExecutionException, InterruptedException {
        return describe(id).isPresent();
    }

    /**
     * Returns whether a transactional id must be replaced. If its coordinator has gone back to an older producer epoch,
     * the partitions reject all its records and markers. The coordinator then never completes the transaction, and lets
     * no producer use the id again.
     */
    public boolean isUnusable(String id) throws ExecutionException, InterruptedException {
        // The partitions are asked first, because a healthy producer's epoch grows in the meantime.
        List<PartitionProducer> producers = producers();
        TransactionDescription coordinator = describe(id).orElse(null);
        if (coordinator == null) {
            return false;
        }
        boolean isUnusable = producers.stream().anyMatch(producer -> producer.isAheadOf(coordinator));
        long age = System.currentTimeMillis()
                - coordinator.transactionStartTimeMs().orElse(0);
        if (!isUnusable && isEnding(coordinator) && age > 2 * coordinator.transactionTimeoutMs()) {
            TimeUnit.MILLISECONDS.sleep(MARKER_TIMEOUT.toMillis());
            isUnusable = describe(id).equals(Optional.of(coordinator));
        }
        if (isUnusable) {
            LOG.warn("Replacing the transactional id {}, because Kafka cannot complete its transactions", id);
        }
        return isUnusable;
    }

    private Optional<TransactionDescription> describe(String id) throws ExecutionException, InterruptedException {
        try {
            return Optional.of(
                    admin.describeTransactions(List.of(id)).description(id).get());
        } catch (ExecutionException e) {
            if (e.getCause() instanceof TransactionalIdNotFoundException) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private static boolean isEnding(TransactionDescription transaction) {
        return transaction.state() == TransactionState.PREPARE_COMMIT
                || transaction.state() == TransactionState.PREPARE_ABORT;
    }

    private List<String> topicsMatching(Predicate<String> name) throws ExecutionException, InterruptedException {
        return admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get().stream()
                .filter(name)
                .toList();
    }

    private List<PartitionProducer> producers() throws ExecutionException, InterruptedException {
        List<String> names = topicsMatching(name -> hasTransactions(name) || name.equals(OFFSETS));
        List<TopicPartition> partitions = admin
                .describeTopics(names, new DescribeTopicsOptions().includeAuthorizedOperations(true))
                .allTopicNames()
                .get()
                .values()
                .stream()
                .filter(topic -> topic.authorizedOperations() == null
                        || topic.authorizedOperations().contains(AclOperation.READ))
                .flatMap(topic -> topic.partitions().stream()
                        .filter(partition -> partition.leader() != null)
                        .map(partition -> new TopicPartition(topic.name(), partition.partition())))
                .toList();
        List<PartitionProducer> producers = new ArrayList<>();
        admin.describeProducers(partitions)
                .all()
                .get()
                .forEach((partition, found) -> found.activeProducers()
                        .forEach(state -> producers.add(new PartitionProducer(partition, state))));
        return producers;
    }

    private boolean hasTransactions(String topic) {
        return Set.of(topics.events(), topics.state(), topics.contributions(), topics.entities(), topics.deadLetters())
                        .contains(topic)
                || (topic.startsWith(trackers) && topic.endsWith("-changelog"));
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
    }
}
