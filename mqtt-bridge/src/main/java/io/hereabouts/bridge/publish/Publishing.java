package io.hereabouts.bridge.publish;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Decides on what clients publish, and writes it to Kafka. Thread-safe; nothing blocks. */
public final class Publishing {

    /** Writes publications with RETAIN. */
    public interface RetainedSink {
        /** Whether there is memory to retain a record of this length under the key. */
        boolean canRetain(RetainedKey key, int bytes);

        /** As {@link Publishing#write}. */
        CompletableFuture<Void> write(int qos, EntityId entity, Publication publication);
    }

    /** Writes messages without entity for the other edges. */
    public interface BridgedSink {
        /** Whether there is memory to retain a record of this length on the topic. */
        boolean canRetain(String topic, int bytes);

        /** As {@link Publishing#write}. */
        CompletableFuture<Void> write(int qos, Publication message);
    }

    private final EdgeRuntime runtime;
    private final PublicationWriter writer;
    private final RetainedSink retained;
    private final BridgedSink bridged;
    private final PublishRules rules;
    private final PendingPubrecs pubrecs;

    /** @param known whether an entity may be published about */
    public Publishing(
            EdgeRuntime runtime,
            BooleanSupplier kafkaDown,
            PublicationWriter writer,
            RetainedSink retained,
            BridgedSink bridged,
            Predicate<EntityId> known) {
        EdgeConfig config = runtime.config();
        this.runtime = runtime;
        this.writer = writer;
        this.retained = retained;
        this.bridged = bridged;
        this.rules = new PublishRules(
                UserPropertyNames.DEFAULT.entity(), config.publish().maxPayload(), known, this::canRetain, kafkaDown);
        this.pubrecs = new PendingPubrecs(
                config.mqtt().sessions().map(UnreleasedIds::open).map(runtime::own));
    }

    public PublishRules rules() {
        return rules;
    }

    /** The QoS 2 exchanges with publishers that are not finished. */
    public PendingPubrecs pubrecs() {
        return pubrecs;
    }

    /** Whether messages without entity on this topic name also go to the other edges. */
    public boolean isBridged(String topic) {
        return runtime.config().publish().bridged().matches(topic);
    }

    /** An estimate: the record also has some dozen bytes more, and the client id. */
    private boolean canRetain(PublishRules.Facts facts) {
        int bytes = Math.toIntExact(facts.payloadBytes() + facts.otherBytes());
        return facts.entities().isEmpty()
                ? bridged.canRetain(facts.topic(), bytes)
                : retained.canRetain(
                        new RetainedKey(facts.topic(), facts.entities().get(0)), bytes);
    }

    /**
     * Writes a message; completes when Kafka has it, or exceptionally when it does not.
     *
     * @param qos how it is written, which may differ from the QoS in the message: 0 fails at once if the buffer is
     *     full, 1 after {@code edge.publish-timeout}, 2 is retried until Kafka acknowledges it
     * @param entity empty for a message on a bridged topic
     */
    public CompletableFuture<Void> write(int qos, Optional<EntityId> entity, Publication publication) {
        if (entity.isEmpty()) {
            return bridged.write(qos, publication);
        }
        return publication.getRetain()
                ? retained.write(qos, entity.get(), publication)
                : writer.write(qos, entity.get(), Framing.encode(publication), PublicationWriter.NO_CALLBACK);
    }

    /** Counts the final result of a {@link #write}. */
    public void count(int qos, Optional<EntityId> entity, boolean stored) {
        if (!stored) {
            runtime.metrics().dropped(entity.isPresent() ? DropReason.KAFKA : DropReason.NOT_BRIDGED, qos);
        } else if (entity.isPresent()) {
            runtime.metrics().published(qos);
        } else {
            runtime.metrics().bridged("out");
        }
    }
}
