package io.hereabouts.rules.webhook;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.WebhookTestMessage;
import io.hereabouts.schemas.avro.WebhookTestResult;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Has a tracker send a test event, because only trackers have the secrets of webhooks and their view of the network.
 * Requests and results travel through the Kafka topic {@code webhook-tests}, so they neither wait behind a backlog nor
 * reach anybody who reads events. Stateless.
 */
public final class TestEvents {

    /** The time for which a result is awaited. Trackers ignore older requests. */
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final String CLIENT_ID = "hereabouts-webhook-test-";

    private TestEvents() {}

    /**
     * Requests a test event, and waits for the result. Returns empty if no tracker answers within {@link #TIMEOUT}.
     *
     * @throws ExecutionException if Kafka does not store the request
     */
    public static Optional<WebhookTestResult> send(KafkaConnection kafka, TopicCatalogue topics, String webhook)
            throws ExecutionException, InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        String id = UUID.randomUUID().toString().replace("-", "");
        byte[] key = id.getBytes(StandardCharsets.UTF_8);
        var settings = kafka.producer(CLIENT_ID + id);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, TIMEOUT.toMillis());
        try (TopicReader reader = TopicReader.open(kafka.consumer(CLIENT_ID + id));
                var producer = new KafkaProducer<byte[], byte[]>(settings)) {
            reader.assign(topics.webhookTests()).seekToEnd();
            producer.send(record(topics, key, new WebhookTestMessage(webhook, null)))
                    .get();
            while (System.nanoTime() - deadline < 0) {
                Optional<WebhookTestResult> result = reader.poll().stream()
                        .filter(record -> Arrays.equals(record.key(), key))
                        .flatMap(record -> decode(record).map(WebhookTestMessage::getResult).stream())
                        .findAny();
                if (result.isPresent()) {
                    return result;
                }
            }
            return Optional.empty();
        }
    }

    /** Returns the record of a request, or of a result with the key of its request. */
    public static ProducerRecord<byte[], byte[]> record(TopicCatalogue topics, byte[] key, WebhookTestMessage message) {
        return new ProducerRecord<>(topics.webhookTests(), key, Framing.encode(message));
    }

    /** Returns the message in a record of {@code webhook-tests}, or empty if the record is invalid. */
    public static Optional<WebhookTestMessage> decode(ConsumerRecord<byte[], byte[]> record) {
        try {
            return record.value() == null
                    ? Optional.empty()
                    : Optional.of(Framing.decode(record.value(), WebhookTestMessage.class));
        } catch (UndecodableException e) {
            return Optional.empty();
        }
    }
}
