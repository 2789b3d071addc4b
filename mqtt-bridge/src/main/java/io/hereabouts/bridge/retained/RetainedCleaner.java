package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.retained.ExpiredBacklog.Expired;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.DaemonThreads;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes expired messages in the Kafka topic {@code retained}, on its own thread.
 *
 * <p>Each tombstone carries the {@link RetainedVersion} of the expired message. If a newer message reaches Kafka just
 * before the tombstone, all edges therefore keep that message, and {@link RetainedLog#rewrite} protects it from
 * compaction. An expired message leaves the {@link RetainedTable} when its tombstone is read, whichever edge wrote it.
 * So a failed deletion is repeated, and the edges need no coordination.
 */
final class RetainedCleaner {

    private static final Logger LOG = LoggerFactory.getLogger(RetainedCleaner.class);

    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** The limit for the tombstones in flight, which share the producer's buffer with publications; about 2,000. */
    private static final long MAX_BATCH_BYTES = 1 << 20;

    private final EdgeConfig config;
    private final RetainedTable table;
    private final ExpiredBacklog backlog;
    private final RetainedReader reader;
    private final RetainedWriter writer;
    private final LongSupplier cutoff;

    /** @param cutoff the result of {@link #cutoff} */
    RetainedCleaner(
            EdgeConfig config,
            RetainedTable table,
            ExpiredBacklog backlog,
            RetainedReader reader,
            RetainedWriter writer,
            LongSupplier cutoff) {
        this.config = config;
        this.table = table;
        this.backlog = backlog;
        this.reader = reader;
        this.writer = writer;
        this.cutoff = cutoff;
    }

    /**
     * Returns a supplier of the time up to which expired messages may be deleted, in milliseconds since 1970. It is the
     * earlier of the edge's time and Kafka's time, so that one clock that is ahead deletes nothing too early.
     */
    static LongSupplier cutoff(InstantSource clock, LongSupplier kafkaTime) {
        return () -> Math.min(clock.millis(), kafkaTime.getAsLong());
    }

    /** Starts the thread. Closing the result stops it. */
    AutoCloseable start() {
        ScheduledExecutorService thread =
                Executors.newSingleThreadScheduledExecutor(DaemonThreads.named(config.clientId("retained-cleaner")));
        CriticalThreads.repeat(thread, INTERVAL, this::clean);
        return () -> {
            thread.shutdownNow();
            var _ = thread.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        };
    }

    private void clean() {
        try {
            // A long backlog must not keep the table full, so the two take turns.
            do {
                cleanTable();
            } while (cleanPartOfBacklog());
        } catch (InterruptedException | InterruptException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | KafkaException e) {
            LOG.warn(
                    "Failed to delete expired messages in Kafka topic {}; retrying in {} s: {}",
                    config.topics().retained(),
                    INTERVAL.toSeconds(),
                    e.getMessage());
        }
    }

    private void cleanTable() throws InterruptedException, ExecutionException {
        long upTo = cutoff.getAsLong();
        delete(
                table.stream()
                        .filter(message -> message.expiresAt() <= upTo)
                        .map(message -> new Expired(message.key(), message.version())),
                expired -> table.get(expired.key()) != null && expired.version().equals(table.version(expired.key())));
    }

    /** Returns false if nothing was left of the backlog. */
    private boolean cleanPartOfBacklog() throws InterruptedException, ExecutionException {
        Optional<ExpiredBacklog.Scan> next = backlog.nextScan();
        if (next.isEmpty()) {
            return false;
        }
        ExpiredBacklog.Scan scan = next.get();
        try (TopicReader scanner = TopicReader.withoutWaiting(config.kafka(), config.clientId("retained-cleaner"))) {
            scanner.assign(List.of(scan.partition())).readToEnd(scan::accept);
        }
        delete(scan.found().stream(), expired -> table.get(expired.key()) == null);
        scan.finish();
        return true;
    }

    /**
     * Writes tombstones in batches, and returns when Kafka has all of them.
     *
     * @param isCurrent tests whether the table still agrees with the deletion. The table is brought up to date before
     *     each batch, so that only a message of the last milliseconds can precede its predecessor's tombstone.
     */
    private void delete(Stream<Expired> all, Predicate<Expired> isCurrent)
            throws InterruptedException, ExecutionException {
        for (Iterator<Expired> rest = all.iterator(); rest.hasNext(); ) {
            reader.whenCaughtUp().get();
            List<CompletableFuture<Void>> writes = new ArrayList<>();
            for (long bytes = 0; bytes < MAX_BATCH_BYTES && rest.hasNext(); ) {
                Expired expired = rest.next();
                if (isCurrent.test(expired)) {
                    writes.add(writer.delete(expired.key(), expired.version()));
                    bytes += Retained.bytes(expired.key(), 0);
                }
            }
            CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new)).get();
        }
    }
}
