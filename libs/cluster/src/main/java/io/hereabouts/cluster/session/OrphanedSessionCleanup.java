package io.hereabouts.cluster.session;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.Will;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.WillHeader;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.WillBytes;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the sessions that an edge still owns when it is removed, because no other edge has adopted them. It publishes
 * their wills, and then deletes their records from the Kafka topic {@code sessions}.
 *
 * <p>If the process is killed between these two steps, the next attempt publishes the wills again with the same
 * {@code publication-id}. Not thread-safe.
 */
public final class OrphanedSessionCleanup {

    private static final Logger LOG = LoggerFactory.getLogger(OrphanedSessionCleanup.class);

    private final TopicCatalogue topics;
    private final KafkaProducer<byte[], byte[]> producer;
    private final InstantSource clock;

    /**
     * Creates a cleanup that writes through the caller's producer.
     *
     * @param topics the names of the Kafka topics in the generation to which publications are currently written
     */
    public OrphanedSessionCleanup(TopicCatalogue topics, KafkaProducer<byte[], byte[]> producer, InstantSource clock) {

        this.topics = topics;
        this.producer = producer;
        this.clock = clock;
    }

    /**
     * Publishes the wills of all sessions that an edge owns, and deletes the sessions. A session that only another
     * release can read is kept.
     *
     * @param sessions the current contents of the Kafka topic {@code sessions}
     * @return the number of wills that were published
     * @throws KafkaException if a write fails
     */
    public int cleanUp(EdgeId edge, StoredSessions sessions) throws InterruptedException {
        List<Will> wills = new ArrayList<>();
        List<ProducerRecord<byte[], byte[]>> tombstones = new ArrayList<>();
        for (String client : sessions.clientsOf(edge.value())) {
            if (sessions.unreadable(client).isPresent()) {
                continue;
            }
            sessions.lastWithCursor(client, "")
                    .ifPresent(session -> wills.addAll(session.parts(SessionKey.WILL_PREFIX, Will.class)));
            sessions.keys(client)
                    .forEach(key -> tombstones.add(new ProducerRecord<>(topics.sessions(), 0, key.bytes(), null)));
        }
        int published = publish(wills, edge);
        write(tombstones);
        return published;
    }

    private int publish(List<Will> wills, EdgeId edge) throws InterruptedException {
        List<PublishedWill> publications = new ArrayList<>();
        for (Will will : wills) {
            try {
                publications.add(published(will));
            } catch (UndecodableException e) {
                LOG.warn("Discarding an undecodable will of edge {}: {}", edge, e.getMessage());
            }
        }
        List<RecordMetadata> written =
                write(publications.stream().map(PublishedWill::record).toList());
        List<ProducerRecord<byte[], byte[]>> retained = new ArrayList<>();
        for (int i = 0; i < written.size(); i++) {
            if (publications.get(i).isRetained()) {
                retained.add(retained(publications.get(i), offset(written.get(i))));
            }
        }
        write(retained);
        if (!publications.isEmpty()) {
            LOG.info("Published {} wills of orphaned sessions of edge {}", publications.size(), edge);
        }
        return publications.size();
    }

    /** A will that has been converted to a publication, with its record for the Kafka topic {@code publications}. */
    private record PublishedWill(Publication publication, ProducerRecord<byte[], byte[]> record) {

        boolean isRetained() {
            return publication.getRetain();
        }

        /**
         * Returns the value to store as the retained message. Returns null, which is a tombstone, if the payload is
         * empty, because an empty payload deletes the retained message in MQTT.
         */
        byte @Nullable [] retainedValue() {
            return publication.getPayload().hasRemaining() ? record.value() : null;
        }
    }

    private PublishedWill published(Will will) throws UndecodableException {
        Publication publication = WillBytes.publishedAt(will, clock.millis());
        byte[] key = will.getKey().getBytes(StandardCharsets.UTF_8);
        return new PublishedWill(
                publication,
                new ProducerRecord<>(
                        topics.publications(),
                        Partitions.partitionOf(key, topics.partitions()),
                        key,
                        Framing.encode(publication),
                        List.of(WillHeader.create())));
    }

    /**
     * Returns the offset at which a will was written. Edges need the offset to decide which of two retained messages is
     * newer.
     */
    private static long offset(RecordMetadata written) {
        if (!written.hasOffset()) {
            throw new KafkaException("Kafka acknowledged a will without an offset");
        }
        return written.offset();
    }

    /**
     * Returns the record for the Kafka topic {@code retained} that stores a retained will, in the format that edges
     * write.
     */
    private ProducerRecord<byte[], byte[]> retained(PublishedWill will, long offset) {

        byte[] key = new RetainedKey(
                        will.publication().getTopic(), new String(will.record().key(), StandardCharsets.UTF_8))
                .bytes();
        int partitions = producer.partitionsFor(topics.retained()).size();
        return new ProducerRecord<>(
                topics.retained(),
                Partitions.partitionOf(key, partitions),
                null,
                key,
                will.retainedValue(),
                new SourcePosition(topics.generation().number(), will.record().partition(), offset).headers());
    }

    /** Writes the records, and blocks until Kafka has acknowledged all of them. */
    private List<RecordMetadata> write(List<ProducerRecord<byte[], byte[]>> records) throws InterruptedException {
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (ProducerRecord<byte[], byte[]> record : records) {
            sent.add(producer.send(record));
        }
        List<RecordMetadata> written = new ArrayList<>();
        for (Future<RecordMetadata> one : sent) {
            try {
                written.add(one.get());
            } catch (ExecutionException e) {
                throw new KafkaException(
                        "Failed to write the cleanup of orphaned sessions to Kafka: " + e.getCause(), e);
            }
        }
        return written;
    }
}
