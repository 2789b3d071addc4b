package io.hereabouts.connectors;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.Dependency;
import io.hereabouts.schemas.avro.Envelope;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.SchemaIds;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the messages of an MQTT subscription to a user's Kafka topic. The messages arrive through a
 * {@link SinkSession}, and each is acknowledged to the edge only after Kafka has acknowledged its record.
 *
 * <p>The producer retries without a time limit, so an outage of Kafka does not reorder messages. Memory stays bounded
 * during the outage, because the edge limits the number of unacknowledged messages that it sends.
 */
final class Sink implements Connector {

    private static final Logger LOG = LoggerFactory.getLogger(Sink.class);
    private static final Duration STALLED_AFTER = Duration.ofSeconds(10);
    private static final Duration WARNING_INTERVAL = Duration.ofSeconds(1);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    /**
     * The single thread that passes messages to the producer. The executor is never shut down, because the MQTT client
     * may still submit tasks after a disconnect. Its thread ends after a minute without work.
     */
    private final Executor writer = new ThreadPoolExecutor(
            0, 1, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(), DaemonThreads.named("hereabouts-sink"));

    private final CompletableFuture<String> end = new CompletableFuture<>();
    private final AtomicInteger inFlight = new AtomicInteger();
    private final SinkRecords records;
    private final Producer<byte[], byte[]> producer;
    private final DeadLetterWriter deadLetters;
    private final Counter written;
    private final Counter lost;
    private final SinkSession session;

    private long nextWarningNanos = System.nanoTime();
    private volatile long progressNanos;
    private volatile boolean closing;

    private Sink(
            SinkConfig config,
            SinkRecords records,
            KafkaConnection kafka,
            TopicCatalogue topics,
            MeterRegistry metrics) {
        this.records = records;
        this.producer = new KafkaProducer<>(producerSettings(kafka));
        this.deadLetters = new DeadLetterWriter(
                producer, topics.deadLetters(), metrics, "hereabouts.sink.dead.letters", List.of("loop", "too_long"));
        this.written = metrics.counter("hereabouts.sink.written");
        this.lost = metrics.counter("hereabouts.sink.messages.lost");
        metrics.gauge("hereabouts.sink.in.flight", inFlight);
        this.session = new SinkSession(
                config.id(),
                config.subscriber(),
                this::write,
                writer,
                metrics.counter("hereabouts.sink.sessions.lost"),
                end);
    }

    static Sink launch(SinkConfig config, KafkaConnection kafka, TopicCatalogue topics, MeterRegistry metrics)
            throws ConnectorException, InterruptedException {
        RegistryClient registry = config.registry();
        if (registry != null) {
            registry.check();
        }
        TargetTopic target = TargetTopic.open(config.topic(), kafka, topics);
        int schemaId = registry == null
                ? SchemaIds.ENVELOPE
                : registry.register(target.name() + "-value", Envelope.getClassSchema());
        SinkRecords records = new SinkRecords(
                target, config.format(), schemaId, config.subscriber().names());
        Sink sink = new Sink(config, records, kafka, topics, metrics);
        sink.session.start();
        return sink;
    }

    private static Map<String, Object> producerSettings(KafkaConnection kafka) {
        Map<String, Object> settings = kafka.producer("hereabouts-sink");
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 5);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, Integer.MAX_VALUE);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, (long) Integer.MAX_VALUE);
        // With several requests in flight, the first batch for a new Kafka topic can be overtaken by the second, and
        // then fails forever (KAFKA-15591).
        settings.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
        return settings;
    }

    private void write(Mqtt5Publish publish) {
        if (closing || end.isDone()) {
            return;
        }
        countLosses(Envelopes.messagesLost(publish, records.names()));
        if (inFlight.get() == 0) {
            progressNanos = System.nanoTime();
        }
        inFlight.incrementAndGet();
        try {
            ProducerRecord<byte[], byte[]> record = records.of(publish, System.currentTimeMillis());
            if (records.isLoop(record)) {
                reject(
                        publish,
                        record,
                        "loop",
                        "a source has read the message from that topic, so the sink would write to its own input");
                return;
            }
            var unused = producer.send(record, (metadata, error) -> sent(publish, record, error));
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    /**
     * Counts messages that the edge reports as lost, and logs at most one warning per second. The warnings are limited
     * because a queue that keeps overflowing reports a loss with every message.
     */
    private void countLosses(long count) {
        if (count == 0) {
            return;
        }
        lost.increment((double) count);
        if (System.nanoTime() - nextWarningNanos >= 0) {
            nextWarningNanos = System.nanoTime() + WARNING_INTERVAL.toNanos();
            LOG.warn(
                    "Messages are missing in Kafka topic {}: session {} has lost {} so far; the edge's log says why",
                    records.target().name(),
                    session.clientId(),
                    (long) lost.count());
        }
    }

    private void sent(Mqtt5Publish publish, ProducerRecord<byte[], byte[]> record, @Nullable Exception error) {
        if (error instanceof RecordTooLargeException) {
            // This callback can run on the producer's I/O thread, which must not block in another send.
            writer.execute(() -> reject(publish, record, "too_long", error.getMessage()));
            return;
        }
        if (error == null) {
            written.increment();
        }
        complete(publish, error);
    }

    private void reject(
            Mqtt5Publish publish, ProducerRecord<byte[], byte[]> record, String reason, @Nullable String detail) {
        ConsumerRecord<byte[], byte[]> bad = new ConsumerRecord<>(record.topic(), -1, -1, record.key(), record.value());
        record.headers().forEach(bad.headers()::add);
        try {
            var unused = deadLetters.write(bad, reason, detail, (metadata, error) -> complete(publish, error));
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    private void complete(Mqtt5Publish publish, @Nullable Exception error) {
        if (error != null) {
            fail(error);
            return;
        }
        progressNanos = System.nanoTime();
        inFlight.decrementAndGet();
        publish.acknowledge();
    }

    /**
     * Ends the sink because a write has failed. Unacknowledged messages stay in the MQTT session, so the next sink with
     * the same id receives them.
     */
    private void fail(Exception error) {
        if (!closing) {
            end.complete("Failed to write to Kafka topic " + records.target().name() + ": " + error);
        }
    }

    @Override
    public String summary() {
        return (session.isResumed() ? "resumed session " : "new session ") + session.clientId() + " to Kafka topic "
                + records.target().name();
    }

    @Override
    public List<Dependency> dependencies() {
        return List.of(session.dependency());
    }

    @Override
    public CompletionStage<String> end() {
        return end.minimalCompletionStage();
    }

    @Override
    public Optional<String> dead() {
        return Optional.ofNullable(end.getNow(null));
    }

    @Override
    public List<String> notReady() {
        List<String> reasons = new ArrayList<>();
        session.notReady().ifPresent(reasons::add);
        if (inFlight.get() > 0 && System.nanoTime() - progressNanos > STALLED_AFTER.toNanos()) {
            reasons.add("Kafka has acknowledged no write to " + records.target().name() + " for "
                    + STALLED_AFTER.toSeconds() + " s");
        }
        return reasons;
    }

    @Override
    public void close() {
        closing = true;
        producer.close(CLOSE_TIMEOUT);
        session.close();
    }
}
