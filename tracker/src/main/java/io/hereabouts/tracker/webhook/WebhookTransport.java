package io.hereabouts.tracker.webhook;

import io.hereabouts.rules.webhook.TestEvents;
import io.hereabouts.rules.webhook.WebhookRule;
import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.WebhookTestMessage;
import io.hereabouts.schemas.avro.WebhookTestResult;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends events to receivers, and writes the dead letters and the results of tests to Kafka. All webhooks of a process
 * share its HTTP client, its producer and its threads. Thread-safe.
 */
final class WebhookTransport implements AutoCloseable {

    /** The reason of the dead letter of an event that a webhook can never deliver. */
    static final String REFUSED = "webhook_refused";

    private static final Logger LOG = LoggerFactory.getLogger(WebhookTransport.class);

    /**
     * Only DNS queries, files, the world model and a producer without metadata block these threads. The pool has no
     * limit, so that one webhook cannot take all threads; {@link RequestWindow} limits the attempts of each webhook.
     */
    private final ExecutorService threads = Executors.newCachedThreadPool(DaemonThreads.named("hereabouts-webhooks"));

    private final TopicCatalogue topics;
    private final Producer<byte[], byte[]> producer;
    private final Requests requests;

    WebhookTransport(KafkaConnection kafka, TopicCatalogue topics, Secrets secrets, EntityNames names) {
        this.topics = topics;
        this.producer = new KafkaProducer<>(kafka.producer("hereabouts-webhooks"));
        this.requests = new Requests(secrets, names, threads, Requests.TIMEOUT);
    }

    ExecutorService threads() {
        return threads;
    }

    /**
     * Makes one attempt to send a record of {@code events}. The outcome is a refusal only after Kafka has stored the
     * dead letter. The future never fails.
     */
    CompletableFuture<AttemptOutcome> send(WebhookRule rule, ConsumerRecord<byte[], byte[]> record) {
        return post(rule, record).thenCompose(outcome -> {
            if (outcome.kind() != AttemptOutcome.Kind.REFUSED) {
                return CompletableFuture.completedFuture(outcome);
            }
            String detail = "webhook " + rule.name() + ": " + outcome.detail();
            return write(DeadLetters.record(topics.deadLetters(), record, REFUSED, detail))
                    .handle((stored, e) -> e == null
                            ? outcome
                            : AttemptOutcome.failed(
                                    outcome.detail() + ", and the dead letter cannot be written: " + e));
        });
    }

    private CompletableFuture<AttemptOutcome> post(WebhookRule rule, ConsumerRecord<byte[], byte[]> record) {
        try {
            WebhookEvent event = WebhookEvent.of(Framing.decode(record.value(), Publication.class));
            return rule.skip().contains(event.id())
                    ? CompletableFuture.completedFuture(AttemptOutcome.refused("the rule skips event " + event.id()))
                    : requests.post(rule, event).thenApply(outcome -> outcome.naming(event));
        } catch (UndecodableException e) {
            return CompletableFuture.completedFuture(
                    AttemptOutcome.refused("the event is undecodable: " + e.getMessage()));
        }
    }

    /** Sends a test event once, in the background, and answers the request that has this key. */
    void test(WebhookRule rule, byte[] key) {
        WebhookEvent event = WebhookEvent.test(new String(key, StandardCharsets.UTF_8), System.currentTimeMillis());
        var _ = CompletableFuture.completedFuture(event)
                .thenComposeAsync(test -> requests.post(rule, test), threads)
                .thenApply(outcome -> new WebhookTestResult(
                        outcome.kind() == AttemptOutcome.Kind.DELIVERED, outcome.status(), outcome.detail()))
                .thenCompose(
                        result -> write(TestEvents.record(topics, key, new WebhookTestMessage(rule.name(), result))))
                .whenComplete((stored, e) -> {
                    if (e != null) {
                        LOG.warn("Cannot report the test of webhook {}: {}", rule.name(), e.toString());
                    }
                });
    }

    /** Writes a record on another thread, because the producer can block and the caller may be Jetty's selector. */
    private CompletableFuture<?> write(ProducerRecord<byte[], byte[]> record) {
        return CompletableFuture.completedFuture(record)
                .thenComposeAsync(
                        toWrite -> {
                            CompletableFuture<Object> stored = new CompletableFuture<>();
                            var _ = producer.send(toWrite, (metadata, e) -> {
                                if (e == null) {
                                    stored.complete(metadata);
                                } else {
                                    stored.completeExceptionally(e);
                                }
                            });
                            return stored;
                        },
                        threads);
    }

    @Override
    public void close() {
        requests.close();
        producer.close(Duration.ZERO);
        threads.shutdown();
    }
}
