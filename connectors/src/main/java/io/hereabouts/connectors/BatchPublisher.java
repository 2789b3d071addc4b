package io.hereabouts.connectors;

import io.hereabouts.connectors.replay.BadLineException;
import io.hereabouts.connectors.replay.RecordMapper;
import io.hereabouts.connectors.replay.kafka.EntityCheckingSink;
import io.hereabouts.model.entity.Category;
import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.publish.KafkaPublicationSink;
import io.hereabouts.runtime.publish.PublicationSink;
import io.hereabouts.runtime.publish.PublicationSink.SinkFailedException;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.UndecodableException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts the Kafka records that a {@link Source} has read to publications, and writes the publications to Kafka. A
 * record that cannot be converted is written to the Kafka topic {@code dead-letters} instead.
 *
 * <p>If {@link #flush} fails, the unfinished work is kept for the next call, and no record is converted twice. Not
 * thread-safe.
 */
final class BatchPublisher implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BatchPublisher.class);
    private static final String LOOP = "loop";
    private static final List<String> REASONS = Stream.concat(
                    Stream.of(DeadLetters.UNDECODABLE, LOOP), BadLineException.reasons().stream())
            .toList();

    /**
     * The maximum number of {@code kafka-topic} user properties of a publication. The limit keeps the headers of a
     * record from making the publication arbitrarily large.
     */
    private static final int MAX_ORIGINS = 100;

    private record Bad(ConsumerRecord<byte[], byte[]> record, String reason, @Nullable String detail) {}

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final List<Category> located;
    private final UserPropertyNames names;
    private final String originName;
    private final boolean isReplayed;
    private final ValueDecoder decoder;
    private final RecordMapper mapper;
    private final Producer<byte[], byte[]> producer;
    private final DeadLetterWriter deadLetters;
    private final Counter published;
    private final Counter tombstones;
    private final Counter withoutFix;

    private final Deque<ConsumerRecord<byte[], byte[]>> unmapped = new ArrayDeque<>();
    private final List<RecordMapper.Mapped> good = new ArrayList<>();
    private final List<Bad> bad = new ArrayList<>();
    private @Nullable PublicationSink publications;

    /** Whether the entity ids were checked against the world model, so that a new producer need not check again. */
    private boolean areIdsChecked;

    BatchPublisher(SourceConfig config, StackSettings settings, MeterRegistry metrics) throws InvalidSettingsException {
        this.kafka = Settings.kafka(settings);
        this.topics = Settings.topics(settings);
        this.located = settings.edge().locateEntities().orElse(List.of());
        this.names = new UserPropertyNames(settings.mqtt().propertyPrefix().orElse(""));
        this.originName = names.kafkaTopic();
        this.isReplayed = config.isReplayed();
        this.decoder = new ValueDecoder(config.registry());
        this.mapper = new RecordMapper(config.mapping());
        this.producer = new KafkaProducer<>(kafka.producer("hereabouts-source-dead-letters"));
        this.deadLetters = new DeadLetterWriter(
                producer, topics.deadLetters(), metrics, "hereabouts.source.dead.letters", REASONS);
        this.published = metrics.counter("hereabouts.source.published");
        this.tombstones = metrics.counter("hereabouts.source.tombstones");
        this.withoutFix = metrics.counter("hereabouts.source.no.fix");
    }

    void add(List<ConsumerRecord<byte[], byte[]>> records) {
        unmapped.addAll(records);
    }

    /**
     * Converts and writes all added records, and blocks until Kafka has acknowledged every publication and dead letter.
     *
     * @param isCatchingUp whether live publications also wait while routers or trackers lag, as replayed ones always do
     * @throws KafkaException if Kafka or the schema registry has failed; the call can then be repeated
     */
    void flush(boolean isCatchingUp) throws InterruptedException {
        try {
            while (!unmapped.isEmpty()) {
                map(unmapped.getFirst());
                unmapped.removeFirst();
            }
            writePublications(isCatchingUp);
            writeDeadLetters();
        } catch (ConnectorException | SinkFailedException | ExecutionException e) {
            throw new KafkaException(e.getMessage(), e);
        }
    }

    private void map(ConsumerRecord<byte[], byte[]> record) throws ConnectorException, InterruptedException {
        if (record.value() == null) {
            tombstones.increment();
            return;
        }
        List<UserProperty> origins = earlierOrigins(record);
        UserProperty own = new UserProperty(originName, record.topic());
        if (origins.contains(own) || origins.size() == MAX_ORIGINS) {
            bad.add(new Bad(
                    record,
                    LOOP,
                    "its headers '" + originName
                            + "' show that the record is in a loop: they name this Kafka topic, or " + MAX_ORIGINS
                            + " other topics"));
            return;
        }
        List<UserProperty> properties = new ArrayList<>(origins);
        properties.add(own);
        if (isReplayed || hasReplayedHeader(record)) {
            properties.add(ReplayedProperty.mark(names));
        }
        try {
            good.add(mapper.map(record, decoder.json(record.value()), properties));
        } catch (UndecodableException e) {
            bad.add(new Bad(record, DeadLetters.UNDECODABLE, e.getMessage()));
        } catch (BadLineException e) {
            bad.add(new Bad(record, e.reason(), e.getMessage()));
        } catch (RuntimeException e) {
            // This exception is a bug in Hereabouts. A retry would fail in the same way and block the partition.
            bad.add(new Bad(record, DeadLetters.UNDECODABLE, e.toString()));
        }
    }

    /** Returns whether the record has the header that a sink writes for a replayed message. */
    private boolean hasReplayedHeader(ConsumerRecord<byte[], byte[]> record) {
        Header header = record.headers().lastHeader(names.replayed());
        byte[] marked = ReplayedProperty.mark(names).getValue().getBytes(StandardCharsets.UTF_8);
        return header != null && Arrays.equals(header.value(), marked);
    }

    /**
     * Returns the Kafka topics from which sources have read this message before, as user properties. They are taken
     * from the record's {@code kafka-topic} headers, which are present if a sink wrote the record.
     */
    private List<UserProperty> earlierOrigins(ConsumerRecord<byte[], byte[]> record) {
        List<UserProperty> origins = new ArrayList<>(1);
        for (Header header : record.headers().headers(originName)) {
            String topic = header.value() == null ? "" : new String(header.value(), StandardCharsets.UTF_8);
            if (origins.size() < MAX_ORIGINS && Topic.isValid(topic)) {
                origins.add(new UserProperty(originName, topic));
            }
        }
        return origins;
    }

    /**
     * Writes the converted publications, and waits until Kafka has acknowledged them. After a failure, the next call
     * writes all of them again with a new producer. The new producer looks up the current generation, so the retry also
     * succeeds if a partition expansion has made the old Kafka topic reject writes.
     */
    private void writePublications(boolean isCatchingUp) throws SinkFailedException, InterruptedException {
        if (publications == null) {
            publications = openPublicationSink();
        }
        try {
            for (RecordMapper.Mapped each : good) {
                if (isCatchingUp || ReplayedProperty.isIn(each.publication(), names)) {
                    publications.awaitCapacity(cause -> {});
                }
                if (each.isNoFix()) {
                    publications.sendWithoutFix(each.entity(), each.publication());
                } else {
                    publications.send(each.entity(), each.publication());
                }
            }
            publications.flush();
        } catch (SinkFailedException e) {
            areIdsChecked |= publications instanceof EntityCheckingSink checking && checking.isCheckComplete();
            publications.close();
            publications = null;
            throw e;
        }
        published.increment(good.size());
        withoutFix.increment(
                (double) good.stream().filter(RecordMapper.Mapped::isNoFix).count());
        good.clear();
    }

    private PublicationSink openPublicationSink() throws SinkFailedException, InterruptedException {
        PublicationSink sink = KafkaPublicationSink.open(kafka, topics, located);
        if (areIdsChecked) {
            return sink;
        }
        return new EntityCheckingSink(
                sink, kafka, topics, warning -> LOG.warn("The source may have a wrong mapping: {}", warning));
    }

    private void writeDeadLetters() throws ExecutionException, InterruptedException {
        List<Future<?>> writes = new ArrayList<>();
        for (Bad each : bad) {
            writes.add(deadLetters.write(each.record(), each.reason(), each.detail(), (metadata, error) -> {}));
        }
        for (Future<?> write : writes) {
            write.get();
        }
        bad.clear();
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
        if (publications != null) {
            publications.close();
        }
    }
}
