package io.hereabouts.bridge.delivery;

import com.google.common.primitives.Ints;
import io.hereabouts.bridge.event.ForgottenEntities;
import io.hereabouts.model.event.Fix;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.mqtt.Fixes;
import io.hereabouts.schemas.mqtt.ItemRemoval;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A decoded delivery: a publication that a router has sent to an edge, with its position in that edge's Kafka topic.
 */
public record Routed(Delivery delivery, RecordRef ref, Message message) {

    /**
     * Decodes and validates the publication in a delivery.
     *
     * @param delivery the decoded value of {@code record}
     * @throws UndecodableException if the publication is invalid
     */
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
     * Decodes a record that is read a second time, for example while a session catches up.
     *
     * @param wanted selects the handles (numbers of neighborhoods and groups) that the caller is interested in
     * @return empty if the record is not a delivery, has no wanted handle, or is invalid. An invalid record is not
     *     reported, because the edge's consumer reports it.
     * @throws IllegalStateException if only another release can read the record
     */
    public static Optional<Routed> reread(
            TopicPartition log, ConsumerRecord<byte[], byte[]> record, LongPredicate wanted) {
        try {
            if (record.value() != null && Framing.decode(record.value()) instanceof Delivery delivery) {
                for (long handle : delivery.getHandles()) {
                    if (wanted.test(handle)) {
                        return Optional.of(of(log, record, delivery));
                    }
                }
            }
            return Optional.empty();
        } catch (UnknownSchemaException e) {
            throw e.stop(record);
        } catch (UndecodableException e) {
            return Optional.empty();
        }
    }

    /** Returns the message as a fix for event detection; null if the message is not a fix. */
    @Nullable
    Fix fix(UserPropertyNames names) {
        Publication publication = message.publication();
        String thing = message.hasEntity() ? message.key() : "\0" + publication.getPublisher();
        return Fixes.of(thing, publication, names, ref.appendedAt(), ref.offset());
    }

    /** Returns the entities that the message asks to forget; null if the message is no valid request to forget. */
    @Nullable
    ForgottenEntities forgotten() {
        Publication request = message.publication();
        if (!TrackerTopics.forgets(request.getTopic())) {
            return null;
        }
        if (ItemRemoval.isIn(request)) {
            try {
                return ForgottenEntities.ofItem(message.key(), ItemRemoval.of(request));
            } catch (UndecodableException e) {
                // The tracker writes the dead letter.
                return null;
            }
        }
        if (message.hasEntity()) {
            return TrackerTopics.isExpiry(request)
                    ? ForgottenEntities.expired(message.key(), request.getEventTime())
                    : ForgottenEntities.only(message.key());
        }
        String prefix =
                StandardCharsets.UTF_8.decode(request.getPayload().duplicate()).toString();
        return request.getUserProperties().stream()
                .filter(property -> property.getName().equals(TrackerTopics.PARTITIONS))
                .flatMap(property -> Stream.ofNullable(Ints.tryParse(property.getValue())))
                .filter(partitions ->
                        partitions > 0 && Keys.isForgetPrefix(message.key().getBytes(StandardCharsets.UTF_8)))
                .findFirst()
                .map(partitions -> ForgottenEntities.withPrefix(prefix, delivery.getPartition(), partitions))
                .orElse(null);
    }

    /** Returns the position of the publication in the Kafka topic {@code publications}. */
    public SourcePosition position() {
        return new SourcePosition(delivery.getGeneration(), delivery.getPartition(), delivery.getOffset());
    }
}
