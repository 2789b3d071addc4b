package io.hereabouts.runtime.truncation;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports that Kafka has lost records. Operators find the report in the log and with {@code doctor}. Subscribers get it
 * as {@code messages-lost}, because it is also written to the deliveries of every edge. Losses are rare, so the
 * reporter connects to Kafka only for a report. Thread-safe.
 */
public final class LossReporter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LossReporter.class);
    private static final String CLIENT_ID = "hereabouts-loss-reporter";
    private static final int RETRY_SECONDS = 30;

    private interface Report {
        void send() throws ExecutionException, InterruptedException;
    }

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final AtomicBoolean isDeletionQueued = new AtomicBoolean();
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named(CLIENT_ID));

    public LossReporter(KafkaConnection kafka, TopicCatalogue topics) {
        this.kafka = kafka;
        this.topics = topics;
    }

    /** Reports truncations in the background, unless they have been reported already. */
    public void truncated(List<Truncation> found) {
        inBackground(() -> report(found));
    }

    /** Tells all subscribers, in the background, that Kafka has deleted publications before they were routed. */
    public void deletedBeforeRouting() {
        // Losses in many partitions share one report, because each report makes every edge visit all its sessions.
        if (!isDeletionQueued.getAndSet(true)) {
            inBackground(() -> {
                isDeletionQueued.set(false);
                notifyEdges();
            });
        }
    }

    /** Reports truncations, unless they have been reported already, and returns when Kafka has stored the report. */
    public void report(List<Truncation> found) throws ExecutionException, InterruptedException {
        LogEnds stored = LogEnds.read(kafka, topics);
        List<Truncation> unreported =
                found.stream().filter(each -> !stored.isReported(each)).toList();
        if (!unreported.isEmpty()) {
            LOG.error(
                    "Kafka has lost records of {}. Acknowledged messages and changes may be lost;"
                            + " see 'Log truncation' in the operations guide",
                    unreported);
            notifyEdges();
            write(unreported.stream().map(each -> LogEnds.record(topics, each)).toList());
        }
    }

    private void notifyEdges() throws ExecutionException, InterruptedException {
        try (Admin admin = Admin.create(kafka.base(CLIENT_ID))) {
            write(admin.listTopics().names().get().stream()
                    .filter(topic -> topics.edgeOf(topic).isPresent())
                    .map(topic -> new ProducerRecord<byte[], byte[]>(topic, Keys.possibleLoss(), null))
                    .toList());
        }
    }

    private void write(List<ProducerRecord<byte[], byte[]>> records) throws ExecutionException, InterruptedException {
        try (var producer = new KafkaProducer<byte[], byte[]>(kafka.producer(CLIENT_ID))) {
            for (var write : records.stream().map(producer::send).toList()) {
                write.get();
            }
        }
    }

    private void inBackground(Report report) {
        thread.execute(() -> attempt(report));
    }

    private void attempt(Report report) {
        try {
            report.send();
        } catch (ExecutionException | KafkaException e) {
            LOG.error("Failed to tell the subscribers that Kafka has lost records; retrying: {}", e.toString());
            var _ = thread.schedule(() -> attempt(report), RETRY_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
