package io.hereabouts.cli.admin;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.DescribeProducersResult;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;

/**
 * The check {@code transactions} of {@code doctor}. A transaction hangs if it is open in a partition, but its
 * coordinator no longer lists that partition (KIP-664). The check sees only the partitions that the Kafka user may
 * read, and the transactional ids that the user may describe. It therefore never reports a success.
 */
final class TransactionsCheck {

    private static final String NAME = "transactions";
    private static final int TIMEOUT_MILLIS = 10_000;

    record OpenTransaction(TopicPartition partition, long producerId, long startOffset) {

        boolean isMissingFrom(TransactionDescription description) {
            return description.producerId() == producerId
                    && !description.topicPartitions().contains(partition);
        }

        String abortCommand(KafkaConnection kafka) {
            return "kafka-transactions.sh --bootstrap-server " + kafka.bootstrapServers() + " abort --topic "
                    + partition.topic() + " --partition " + partition.partition() + " --start-offset " + startOffset;
        }
    }

    private final Admin admin;
    private final String prefix;

    private TransactionsCheck(Admin admin, String prefix) {
        this.admin = admin;
        this.prefix = prefix;
    }

    /**
     * Returns a failed check that lists the hanging transactions of this system, a skipped check if a request to Kafka
     * has failed, or empty if no hanging transaction was found.
     */
    static Optional<Check> run(KafkaConnection kafka, TopicCatalogue topics) throws InterruptedException {
        long begin = System.nanoTime();
        Map<String, Object> settings = kafka.base("hereabouts-doctor");
        settings.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS);
        settings.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS);
        try (Admin admin = Admin.create(settings)) {
            List<OpenTransaction> hanging = new TransactionsCheck(admin, topics.prefix()).findHanging();
            if (hanging.isEmpty()) {
                return Optional.empty();
            }
            String detail = "a hanging transaction blocks the readers of a Kafka topic (see 'Hanging transactions' in"
                    + " the troubleshooting guide); if doctor reports the same offsets again, run: "
                    + hanging.stream()
                            .map(transaction -> transaction.abortCommand(kafka))
                            .collect(Collectors.joining("; "));
            return Optional.of(new Check(NAME, Check.State.FAILED, detail, (System.nanoTime() - begin) / 1_000_000));
        } catch (ExecutionException e) {
            return Optional.of(Check.skipped(NAME, "cannot look for hanging transactions: " + Causes.rootOf(e)));
        }
    }

    private List<OpenTransaction> findHanging() throws ExecutionException, InterruptedException {
        List<TopicPartition> partitions = partitionsWithLeader();
        List<OpenTransaction> open = openIn(partitions);
        if (open.isEmpty()) {
            return open;
        }
        Collection<TransactionDescription> descriptions = askCoordinators(open);
        return hanging(open, descriptions, openIn(partitions));
    }

    /**
     * Selects the transactions that their coordinator does not list. They must have been open both before and after the
     * coordinator answered, because healthy transactions begin and end in between.
     */
    static List<OpenTransaction> hanging(
            List<OpenTransaction> before,
            Collection<TransactionDescription> descriptions,
            List<OpenTransaction> after) {
        return after.stream()
                .filter(before::contains)
                .filter(transaction -> descriptions.stream().anyMatch(transaction::isMissingFrom))
                .toList();
    }

    private List<TopicPartition> partitionsWithLeader() throws ExecutionException, InterruptedException {
        List<String> names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get().stream()
                .filter(name -> name.startsWith(prefix) || name.equals("__consumer_offsets"))
                .toList();
        return admin.describeTopics(names).allTopicNames().get().values().stream()
                .flatMap(topic -> topic.partitions().stream()
                        .filter(partition -> partition.leader() != null)
                        .map(partition -> new TopicPartition(topic.name(), partition.partition())))
                .toList();
    }

    private List<OpenTransaction> openIn(List<TopicPartition> partitions)
            throws ExecutionException, InterruptedException {
        DescribeProducersResult described = admin.describeProducers(partitions);
        List<OpenTransaction> open = new ArrayList<>();
        for (TopicPartition partition : partitions) {
            try {
                for (ProducerState producer :
                        described.partitionResult(partition).get().activeProducers()) {
                    producer.currentTransactionStartOffset()
                            .ifPresent(start -> open.add(new OpenTransaction(partition, producer.producerId(), start)));
                }
            } catch (ExecutionException e) {
                if (!Causes.isCausedBy(e, AuthorizationException.class)) {
                    throw e;
                }
            }
        }
        return open;
    }

    private Collection<TransactionDescription> askCoordinators(List<OpenTransaction> open)
            throws ExecutionException, InterruptedException {
        ListTransactionsOptions producers = new ListTransactionsOptions()
                .filterProducerIds(
                        open.stream().map(OpenTransaction::producerId).toList());
        List<String> ids = admin.listTransactions(producers).all().get().stream()
                .map(TransactionListing::transactionalId)
                .filter(id -> id.startsWith(prefix))
                .toList();
        return admin.describeTransactions(ids).all().get().values();
    }
}
