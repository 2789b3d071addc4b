package io.hereabouts.connectors.source.kafka;

import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.TopicNaming;
import io.hereabouts.connectors.replay.BadLineException;
import io.hereabouts.connectors.replay.RecordMapper;
import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Decides what becomes of each Kafka record that a source reads: publications, a dead letter, or nothing. Not
 * thread-safe.
 *
 * <p>Any producer can set the headers of a record, so they do not become user properties. There are two exceptions,
 * which a sink writes: {@code kafka-topic}, by which loops are detected, and {@code replayed=true}.
 */
final class SourceRecords {

    private static final String LOOP = "loop";

    /** All values of {@link Bad#reason}. */
    static final List<String> REASONS = Stream.concat(
                    Stream.of(DeadLetters.UNDECODABLE, LOOP), BadLineException.reasons().stream())
            .toList();

    /**
     * The maximum number of {@code kafka-topic} user properties of a publication. The limit keeps the headers of a
     * record from making the publication arbitrarily large.
     */
    private static final int MAX_ORIGINS = 100;

    sealed interface Outcome {}

    /** The publications of a record. If some of its items are bad, the record is also a dead letter. */
    record Good(List<RecordMapper.Mapped> mapped, @Nullable Bad rest) implements Outcome {}

    record Bad(
            ConsumerRecord<byte[], byte[]> record,
            String reason,
            @Nullable String detail) implements Outcome {}

    record Tombstone() implements Outcome {}

    private final UserPropertyNames names;
    private final TopicNaming naming;
    private final boolean isReplayed;
    private final ValueDecoder decoder;
    private final RecordMapper mapper;

    SourceRecords(KafkaSourceConfig config, UserPropertyNames names, TopicNaming naming) {
        this.naming = naming;
        this.names = names;
        this.isReplayed = config.isReplayed();
        this.decoder = new ValueDecoder(config.registry());
        this.mapper = new RecordMapper(config.mapping(), names);
    }

    /**
     * Converts a record. The records of each partition must be passed in order.
     *
     * @throws ConnectorException if the schema registry has failed, or the mapping lacks a time zone; the call can then
     *     be repeated
     */
    Outcome convert(ConsumerRecord<byte[], byte[]> read) throws ConnectorException, InterruptedException {
        if (read.value() == null) {
            return new Tombstone();
        }
        ConsumerRecord<byte[], byte[]> record = withOwnTopicName(read);
        List<UserProperty> origins = earlierOrigins(record);
        UserProperty own = new UserProperty(names.kafkaTopic(), record.topic());
        if (origins.contains(own) || origins.size() == MAX_ORIGINS) {
            return new Bad(
                    record,
                    LOOP,
                    "its headers '" + names.kafkaTopic()
                            + "' show that the record is in a loop: they name this Kafka topic, or " + MAX_ORIGINS
                            + " other topics");
        }
        List<UserProperty> properties = new ArrayList<>(origins);
        properties.add(own);
        if (isReplayed || hasReplayedHeader(record)) {
            properties.add(ReplayedProperty.mark(names));
        }
        try {
            RecordMapper.Result result = mapper.map(record, decoder.json(record.value(), record.headers()), properties);
            BadLineException problem = result.problem();
            if (problem != null && mapper.needsZone(record.partition())) {
                // All records would become dead letters, so they wait for a better mapping.
                throw new ConnectorException(
                        "Cannot convert the records of Kafka topic " + read.topic()
                                + ": their times have no offset from UTC; add time-zone to the mapping, and restart the source");
            }
            Bad bad = problem == null ? null : new Bad(record, problem.reason(), problem.getMessage());
            return bad != null && result.publications().isEmpty() ? bad : new Good(result.publications(), bad);
        } catch (UndecodableException e) {
            return new Bad(record, DeadLetters.UNDECODABLE, e.getMessage());
        } catch (RuntimeException e) {
            // This exception is a bug in Hereabouts. A retry would fail in the same way and block the partition.
            return new Bad(record, DeadLetters.UNDECODABLE, e.toString());
        }
    }

    /**
     * Names the Kafka topic of a record as the cluster of Hereabouts does. Publication ids, loop detection and dead
     * letters all use this name, and so distinguish equal topics and offsets of different clusters.
     */
    private ConsumerRecord<byte[], byte[]> withOwnTopicName(ConsumerRecord<byte[], byte[]> record) {
        return new ConsumerRecord<>(
                naming.inOwnCluster(record.topic()),
                record.partition(),
                record.offset(),
                record.timestamp(),
                record.timestampType(),
                record.serializedKeySize(),
                record.serializedValueSize(),
                record.key(),
                record.value(),
                record.headers(),
                record.leaderEpoch());
    }

    boolean isReplayed(Publication publication) {
        return ReplayedProperty.isIn(publication, names);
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
        for (Header header : record.headers().headers(names.kafkaTopic())) {
            String topic = header.value() == null ? "" : new String(header.value(), StandardCharsets.UTF_8);
            if (origins.size() < MAX_ORIGINS && TopicNaming.isValid(topic)) {
                origins.add(new UserProperty(names.kafkaTopic(), naming.inOwnCluster(topic)));
            }
        }
        return origins;
    }
}
