package io.hereabouts.runtime.kafka;

import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the Kafka topic {@code generations}, which says which generations exist and which of them publishers
 * use. A generation is one pair of the Kafka topics {@code publications} and {@code filters}.
 *
 * <p>While the Kafka topic is empty, only the first generation exists, with the partition count from the settings.
 * Thread-safe.
 */
public final class GenerationsTopic implements HealthCheck, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GenerationsTopic.class);

    private final TopicReader reader;
    private final TopicFollower follower;
    private final Consumer<Generations> onChange;
    private volatile Generations now;

    private GenerationsTopic(TopicReader reader, Generation first, Consumer<Generations> onChange) {
        this.reader = reader;
        this.onChange = onChange;
        this.now = Generations.only(first);
        this.follower = new TopicFollower(reader, this::poll);
    }

    /**
     * Reads the Kafka topic to its end, and then keeps reading it on a background thread.
     *
     * @param topics the names of the Kafka topics and the first generation, as configured in the settings
     * @param onChange is called with the current generations before this method returns, and on the background thread
     *     after each change
     * @throws TimeoutException if the Kafka topic cannot be read, or cannot be read within the timeout
     */
    public static GenerationsTopic follow(
            KafkaConnection kafka,
            String clientId,
            TopicCatalogue topics,
            Duration timeout,
            Consumer<Generations> onChange)
            throws InterruptedException, TimeoutException {
        GenerationsTopic topic = load(kafka, clientId, topics, timeout, onChange);
        onChange.accept(topic.now);
        topic.follower.start();
        return topic;
    }

    /** Reads the current generations once, without following later changes. */
    public static Generations read(KafkaConnection kafka, TopicCatalogue topics, Duration timeout)
            throws InterruptedException, TimeoutException {
        try (GenerationsTopic topic = load(kafka, "hereabouts-generations", topics, timeout, change -> {})) {
            return topic.now;
        }
    }

    private static GenerationsTopic load(
            KafkaConnection kafka,
            String clientId,
            TopicCatalogue topics,
            Duration timeout,
            Consumer<Generations> onChange)
            throws InterruptedException, TimeoutException {
        Map<String, Object> settings = TopicReader.longPolling(kafka.consumer(clientId));
        settings.put(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, Math.toIntExact(timeout.toMillis()));
        TopicReader reader = TopicReader.open(settings).assign(List.of(new TopicPartition(topics.generations(), 0)));
        GenerationsTopic topic = new GenerationsTopic(reader, topics.generation(), onChange);
        try {
            reader.readToEnd(topic::apply);
            return topic;
        } catch (KafkaException e) {
            Thread.interrupted();
            topic.close();
            if (e instanceof InterruptException) {
                throw new InterruptedException(e.getMessage());
            }
            String what = "Kafka topic " + topics.generations() + " at " + kafka.bootstrapServers();
            TimeoutException failure = new TimeoutException(
                    e instanceof org.apache.kafka.common.errors.TimeoutException
                            ? "Timed out after " + timeout.toSeconds() + " s reading " + what
                                    + "; if it is missing run 'hereabouts topics init'"
                            : what + " cannot be read: " + e.getMessage());
            failure.initCause(e);
            throw failure;
        }
    }

    /**
     * Writes the new state of the generations, and waits for the acknowledgement. The caller must make sure that no
     * other process writes at the same time.
     *
     * @return the log append time of the record, in epoch milliseconds
     */
    public static long write(KafkaConnection kafka, TopicCatalogue topics, Generations generations)
            throws ExecutionException, InterruptedException {
        try (KafkaProducer<byte[], byte[]> producer =
                new KafkaProducer<>(kafka.producer("hereabouts-generations-writer"))) {
            return producer.send(new ProducerRecord<>(
                            topics.generations(), 0, Generations.key(), generations.value(), generations.headers()))
                    .get()
                    .timestamp();
        }
    }

    /** Returns the generations as of the last record that was read. */
    public Generations now() {
        return now;
    }

    @Override
    public Optional<String> dead() {
        return follower.dead();
    }

    @Override
    public List<String> notReady() {
        return follower.notReady();
    }

    private void poll() {
        Generations before = now;
        reader.poll().forEach(this::apply);
        if (!now.equals(before)) {
            LOG.info("Generations changed: {}", now);
            onChange.accept(now);
        }
    }

    private void apply(ConsumerRecord<byte[], byte[]> record) {
        if (!Arrays.equals(record.key(), Generations.key()) || record.value() == null) {
            return;
        }
        try {
            now = Generations.parse(record.value(), record.headers());
        } catch (UnknownSchemaException e) {
            throw e.stop(record);
        } catch (UndecodableException e) {
            LOG.warn("Skipping record {} of Kafka topic {}: {}", record.offset(), record.topic(), e.getMessage());
        }
    }

    @Override
    public void close() {
        follower.close();
    }
}
