package io.hereabouts.schemas.kafka;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.Will;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.WillBytes;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cleans up the sessions of an edge that is gone: publishes their wills and deletes their session claims. For whoever
 * removes the edge, and for an edge that comes back. A will is removed once Kafka has its publication; if the process
 * is killed in between, the will is published once more, under the same {@code publication-id}. For one thread.
 */
public final class OrphanedSessionCleanup {

    private static final Logger LOG = LoggerFactory.getLogger(OrphanedSessionCleanup.class);

    private final KafkaConnection kafka;

    private final TopicCatalogue topics;
    private final KafkaProducer<byte[], byte[]> producer;
    private final InstantSource clock;

    /** @param topics at the generation that publications go to */
    public OrphanedSessionCleanup(
            KafkaConnection kafka, TopicCatalogue topics, KafkaProducer<byte[], byte[]> producer, InstantSource clock) {

        this.kafka = kafka;

        this.topics = topics;
        this.producer = producer;
        this.clock = clock;
    }

    /**
     * Publishes the wills of all connections that the edge had, and deletes its session claims.
     *
     * @return how many wills
     * @throws KafkaException if Kafka does not answer, or a write fails
     */
    public int cleanUp(EdgeId edge) throws InterruptedException {
        int published = publishWills(edge);
        deleteClaims(edge);
        return published;
    }

    /**
     * Publishes the wills of all connections that the edge had.
     *
     * @return how many
     * @throws KafkaException if Kafka does not answer, or a write fails
     */
    public int publishWills(EdgeId edge) throws InterruptedException {
        String prefix = edge.value() + "\0";
        Map<String, byte[]> wills = new LinkedHashMap<>();
        read(topics.wills(), (key, value) -> {
            if (value == null || !text(key).startsWith(prefix)) {
                wills.remove(text(key));
            } else {
                wills.put(text(key), value);
            }
        });
        List<PublishedWill> publications = new ArrayList<>();
        for (byte[] value : wills.values()) {
            try {
                publications.add(published(Framing.decode(value, Will.class)));
            } catch (UndecodableException | IllegalArgumentException e) {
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
        write(tombstones(topics.wills(), wills.keySet()));
        if (!publications.isEmpty()) {
            LOG.info("Published {} wills of orphaned sessions of edge {}", publications.size(), edge);
        }
        return publications.size();
    }

    /** A will as it is in {@code publications}; in {@code messages} if it is about no entity. */
    private record PublishedWill(Publication publication, boolean spatial, ProducerRecord<byte[], byte[]> record) {

        boolean isRetained() {
            return publication.getRetain();
        }

        /** What is retained of it: nothing if its payload is empty. */
        byte @Nullable [] retainedValue() {
            return publication.getPayload().hasRemaining() ? record.value() : null;
        }
    }

    private PublishedWill published(Will will) throws UndecodableException {
        Publication publication = WillBytes.publishedAt(will, clock.millis());
        if (will.getEntity().equals(WillBytes.NO_ENTITY)) {
            byte[] topic = publication.getTopic().getBytes(StandardCharsets.UTF_8);
            int partitions = producer.partitionsFor(topics.messages()).size();
            return new PublishedWill(
                    publication,
                    false,
                    new ProducerRecord<>(
                            topics.messages(),
                            Partitions.partitionOf(topic, partitions),
                            topic,
                            Framing.encode(publication)));
        }
        byte[] key = EntityId.of(will.getEntity()).bytes();
        return new PublishedWill(
                publication,
                true,
                new ProducerRecord<>(
                        topics.publications(),
                        Partitions.partitionOf(key, topics.partitions()),
                        key,
                        Framing.encode(publication)));
    }

    /** The offset of a publication, which decides which one is retained. */
    private static long offset(RecordMetadata written) {
        if (!written.hasOffset()) {
            throw new KafkaException("Kafka acknowledged a will without an offset");
        }
        return written.offset();
    }

    /** The record of what the will leaves retained, as an edge would write it. */
    private ProducerRecord<byte[], byte[]> retained(PublishedWill will, long offset) {
        if (!will.spatial()) {
            byte[] topic = will.record().key();
            int partitions = producer.partitionsFor(topics.retainedMessages()).size();
            return new ProducerRecord<>(
                    topics.retainedMessages(), Partitions.partitionOf(topic, partitions), topic, will.retainedValue());
        }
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
                new SourcePosition(topics.generation().number(), offset).headers());
    }

    /**
     * Which edge has the session of each client.
     *
     * @throws KafkaException if Kafka does not answer
     */
    public Map<String, SessionClaim> claims() {
        Map<String, SessionClaim> claims = new HashMap<>();
        read(topics.sessions(), (key, value) -> {
            claims.remove(text(key));
            if (value != null) {
                claim(value).ifPresent(claim -> claims.put(text(key), claim));
            }
        });
        return claims;
    }

    /**
     * Removes the claims of the edge's clients. If a client has moved to another edge since they were read, that edge
     * sees its new claim removed and writes it again.
     */
    private void deleteClaims(EdgeId edge) throws InterruptedException {
        Map<String, SessionClaim> claims = claims();
        claims.values().removeIf(claim -> !claim.getEdge().equals(edge.value()));
        write(tombstones(topics.sessions(), claims.keySet()));
    }

    private static Optional<SessionClaim> claim(byte[] value) {
        try {
            return Optional.of(Framing.decode(value, SessionClaim.class));
        } catch (UndecodableException e) {
            return Optional.empty();
        }
    }

    private void read(String topic, BiConsumer<byte[], byte @Nullable []> each) {
        TopicReader.readAll(kafka, topic, record -> each.accept(record.key(), record.value()));
    }

    private static List<ProducerRecord<byte[], byte[]>> tombstones(String topic, Set<String> keys) {
        return keys.stream()
                .map(key -> new ProducerRecord<byte[], byte[]>(topic, 0, key.getBytes(StandardCharsets.UTF_8), null))
                .toList();
    }

    /** Returns when Kafka has all of them. */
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

    private static String text(byte[] key) {
        return new String(key, StandardCharsets.UTF_8);
    }
}
