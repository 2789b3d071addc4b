package io.hereabouts.bridge.delivery;

import io.hereabouts.model.event.Fix;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.record.Fixes;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongPredicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** A record in which a router has sent a publication to an edge. */
public record Routed(Delivery delivery, RecordRef ref, Message message) {

    /** @param delivery the value of the record */
    public static Routed of(TopicPartition log, ConsumerRecord<byte[], byte[]> record, Delivery delivery)
            throws UndecodableException {
        Publication publication = Framing.decode(delivery.getPublication(), Publication.class);
        String key = record.key() == null ? "" : new String(record.key(), StandardCharsets.UTF_8);
        return new Routed(
                delivery,
                RecordRef.of(log, record, publication),
                Message.of(key, publication, RerouteHeader.hopsIn(record.headers())));
    }

    /**
     * Decodes a record outside of its edge's consumer. The result is empty if the record is no delivery, has no wanted
     * handle, or is invalid. Invalid records are not reported here, because that consumer reports them.
     */
    public static Optional<Routed> reread(
            TopicPartition log, ConsumerRecord<byte[], byte[]> record, LongPredicate wanted) {
        try {
            if (record.value() != null
                    && Framing.schemaId(record.value()) == SchemaIds.DELIVERY
                    && Framing.decode(record.value()) instanceof Delivery delivery) {
                for (long handle : delivery.getHandles()) {
                    if (wanted.test(handle)) {
                        return Optional.of(of(log, record, delivery));
                    }
                }
            }
            return Optional.empty();
        } catch (UndecodableException e) {
            return Optional.empty();
        }
    }

    /** The message as input for event detection. The message must have a location. */
    Fix fix() {
        Publication publication = message.publication();
        String thing = message.hasEntity() ? message.key() : "\0" + publication.getPublisher();
        return Objects.requireNonNull(Fixes.of(thing, publication, ref.appendedAt(), ref.offset()));
    }

    /** The position of the publication in the Kafka topic {@code publications}. */
    public SourcePosition position() {
        return new SourcePosition(delivery.getGeneration(), delivery.getPartition(), delivery.getOffset());
    }
}
