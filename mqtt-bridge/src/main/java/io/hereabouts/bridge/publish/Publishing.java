package io.hereabouts.bridge.publish;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.EntityPoints;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.record.Framing;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Decides on what clients publish, and writes it to Kafka. Thread-safe; only the constructor blocks. */
public final class Publishing {

    /** Writes publications without RETAIN: to Kafka, or to the journal of a field edge. */
    public interface Sink {
        /** As {@link Publishing#write}. */
        CompletableFuture<Void> write(int qos, String key, Publication publication);

        /** Why it has no space for any publication now; empty if it has. */
        default Optional<String> full() {
            return Optional.empty();
        }
    }

    /** Writes publications with RETAIN. */
    public interface RetainedSink {
        /** Whether there is memory to retain a record of this length under the key. */
        boolean canRetain(RetainedKey key, int bytes);

        /** As {@link Publishing#write}. */
        CompletableFuture<Void> write(int qos, String key, Publication publication);

        /**
         * The broker retains, or clears, a message of its own on this topic name; completes when it has replaced ours.
         */
        CompletableFuture<Void> retainedByBroker(String topic, boolean clears);
    }

    /** As much as the producer buffers. */
    private static final long MAX_QOS_2_BYTES = 32L << 20;

    /** What the objects of a waiting publication take besides its bytes. */
    private static final int WAITING_BYTES = 512;

    private final EdgeRuntime runtime;
    private final BooleanSupplier kafkaDown;
    private final Sink writer;
    private final RetainedSink retained;
    private final PublishRules rules;
    private final EntityPoints points;
    private final BufferLimit qos2 = new BufferLimit(MAX_QOS_2_BYTES);

    /** @param known whether an entity may be published about */
    public Publishing(
            EdgeRuntime runtime,
            BooleanSupplier kafkaDown,
            Sink writer,
            RetainedSink retained,
            Predicate<EntityId> known) {
        this.points = followPoints(runtime);
        this.runtime = runtime;
        this.kafkaDown = kafkaDown;
        this.writer = writer;
        this.retained = retained;
        this.rules = new PublishRules(
                runtime.config().names().entity(),
                runtime.config().publish().maxPayload(),
                known,
                this::canRetain,
                kafkaDown,
                writer::full);
    }

    /** Reads the points for {@code edge.locate-entities}, which blocks, and then follows them while the edge runs. */
    private static EntityPoints followPoints(EdgeRuntime runtime) {
        EdgeConfig config = runtime.config();
        EntityPoints points = new EntityPoints(config.publish().locations().entities());
        points.load(config.kafka(), config.topics(), runtime.clientId("points")).ifPresent(runtime::follow);
        return points;
    }

    /** Where publications about an entity are that have no location of their own. */
    public EntityPoints points() {
        return points;
    }

    public PublishRules rules() {
        return rules;
    }

    /** Whether messages without entity on this topic name go through Kafka. */
    public boolean isBridged(String topic) {
        return runtime.config().publish().bridged().matches(topic);
    }

    /** See {@link RetainedSink#retainedByBroker}; does not wait for a Kafka that is down, and never fails. */
    public CompletableFuture<Void> retainedByBroker(String topic, boolean clears) {
        return isKafkaDown()
                ? CompletableFuture.completedFuture(null)
                : retained.retainedByBroker(topic, clears).completeOnTimeout(null, 1, TimeUnit.SECONDS);
    }

    /** Whether Kafka is known not to answer. */
    public boolean isKafkaDown() {
        return kafkaDown.getAsBoolean();
    }

    /** An estimate: the record also has some dozen bytes more, and the client id. */
    private boolean canRetain(PublishRules.Facts facts) {
        String key = facts.entities().isEmpty()
                ? Keys.withoutEntity(facts.topic())
                : facts.entities().get(0);
        return retained.canRetain(
                new RetainedKey(facts.topic(), key), Math.toIntExact(facts.payloadBytes() + facts.otherBytes()));
    }

    /**
     * Writes a message; completes when Kafka has it, or exceptionally when it does not.
     *
     * @param qos how it is written, which may differ from the QoS in the message: 0 fails at once if the buffer is
     *     full, 1 after {@code edge.publish-timeout}, 2 is retried until Kafka acknowledges it
     * @param key the entity, or {@link Keys#withoutEntity}
     */
    public CompletableFuture<Void> write(int qos, String key, Publication publication) {
        return publication.getRetain() ? retained.write(qos, key, publication) : writer.write(qos, key, publication);
    }

    /** As {@link #write}, for a PUBLISH of QoS 2, which its session has to store first. */
    public CompletableFuture<Void> writeOnce(
            ReceivedPublishes session, int packetId, String key, Publication publication) {
        return qos2.reserve(
                Framing.encode(publication).length + WAITING_BYTES,
                () -> session.accept(
                        packetId,
                        publication.getPublicationId(),
                        id -> write(
                                2,
                                key,
                                id.equals(publication.getPublicationId())
                                        ? publication
                                        : Publication.newBuilder(publication)
                                                .setPublicationId(id)
                                                .build())));
    }

    /** Counts the final result of a {@link #write}. */
    public void count(int qos, boolean stored) {
        if (stored) {
            runtime.metrics().published(qos);
        } else {
            runtime.metrics().dropped(DropReason.KAFKA, qos);
        }
    }
}
