package io.hereabouts.cli.doctor;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TransactionInspector;
import io.hereabouts.runtime.kafka.TransactionInspector.PartitionProducer;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/**
 * The check {@code transactions} of {@code doctor}. It never reports a success, because the Kafka user may be unable to
 * see some transactions.
 */
final class TransactionsCheck {

    private static final String NAME = "transactions";

    private TransactionsCheck() {}

    /**
     * Returns a failed check that lists the hanging transactions of this system, a skipped check if a request to Kafka
     * has failed, or empty if no hanging transaction was found.
     */
    static Optional<Check> run(KafkaConnection kafka, TopicCatalogue topics) throws InterruptedException {
        long begin = System.nanoTime();
        try (var inspector = new TransactionInspector(kafka, "hereabouts-doctor", topics)) {
            // Without an open transaction, the search below would not show that Kafka lacks this request.
            var _ = inspector.exists(topics.prefix() + "world");
            List<PartitionProducer> hanging = inspector.hanging();
            if (hanging.isEmpty()) {
                return Optional.empty();
            }
            String detail = "a hanging transaction blocks the readers of a Kafka topic (see 'Hanging transactions' in"
                    + " the troubleshooting guide); if doctor reports the same offsets again, run: "
                    + hanging.stream()
                            .map(transaction -> abortCommand(kafka, transaction))
                            .collect(Collectors.joining("; "));
            return Optional.of(new Check(NAME, Check.State.FAILED, detail, (System.nanoTime() - begin) / 1_000_000));
        } catch (ExecutionException | KafkaException e) {
            if (e.getCause() instanceof UnsupportedVersionException) {
                return Optional.of(new Check(
                        NAME,
                        Check.State.HINT,
                        "this Kafka does not describe its transactions, so Hereabouts cannot detect one that hangs",
                        0));
            }
            return Optional.of(Check.skipped(NAME, "cannot look for hanging transactions: " + Causes.rootOf(e)));
        }
    }

    private static String abortCommand(KafkaConnection kafka, PartitionProducer hanging) {
        return "kafka-transactions.sh --bootstrap-server " + kafka.bootstrapServers() + " abort --topic "
                + hanging.partition().topic() + " --partition "
                + hanging.partition().partition() + " --start-offset " + hanging.startOffset();
    }
}
