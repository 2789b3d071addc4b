package io.hereabouts.runtime.kafka;

import io.hereabouts.runtime.kafka.TransactionInspector.PartitionProducer;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Aborts the hanging transactions of this system on a background thread, because they block all readers of their
 * partitions forever. A transaction must hang unchanged in two consecutive checks, because a broker can give an
 * outdated answer during a failover. Thread-safe.
 */
public final class HangingTransactions implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HangingTransactions.class);
    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final String NAME = "hereabouts-transactions";

    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named(NAME));
    private final TransactionInspector inspector;
    private final Set<PartitionProducer> refused = new HashSet<>();
    private List<PartitionProducer> suspects = List.of();

    /** Starts the checks, without waiting for Kafka. */
    public HangingTransactions(KafkaConnection kafka, TopicCatalogue topics) {
        this.inspector = new TransactionInspector(kafka, NAME, topics);
        CriticalThreads.repeat(timer, INTERVAL, this::check);
    }

    private void check() {
        List<PartitionProducer> earlier = suspects;
        try {
            suspects = inspector.hanging();
            for (PartitionProducer hanging : suspects) {
                if (earlier.contains(hanging) && !refused.contains(hanging)) {
                    abort(hanging);
                }
            }
        } catch (ExecutionException | KafkaException e) {
            suspects = List.of();
            LOG.debug("Failed to check for hanging transactions", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void abort(PartitionProducer hanging) throws ExecutionException, InterruptedException {
        try {
            inspector.abort(hanging);
            LOG.warn(
                    "Aborted a hanging transaction at offset {} of {}; its records are lost",
                    hanging.startOffset(),
                    hanging.partition());
        } catch (ExecutionException e) {
            if (!Causes.isCausedBy(e, AuthorizationException.class)) {
                throw e;
            }
            refused.add(hanging);
            LOG.error(
                    "A hanging transaction blocks {}, and the Kafka user may not abort it; run 'hereabouts doctor'",
                    hanging.partition());
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
        inspector.close();
    }
}
