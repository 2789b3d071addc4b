package io.hereabouts.bridge.publish;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.SharedBudget;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.EntityPoints;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.WillHeader;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.record.Framing;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Checks the messages that clients publish, and writes them to Kafka. Thread-safe; only the constructor blocks. */
public final class Publishing {

    /** Writes publications without RETAIN: to Kafka, or to the journal of a field edge. */
    public interface Sink {
        /** See {@link Publishing#write} and {@link Publishing#writeWill}. */
        CompletableFuture<Void> write(int qos, String key, Publication publication, boolean isWill);

        /** Returns the reason why the sink cannot take any publication now; empty if the sink has space. */
        default Optional<String> full() {
            return Optional.empty();
        }
    }

    /** Writes publications with RETAIN. */
    public interface RetainedSink {
        /** The memory of retained publications, in bytes. The sink charges those that it has stored. */
        SharedBudget retainedMemory();

        /** By how many bytes the user's retained memory would grow with a record of this length; may be negative. */
        long growth(@Nullable String user, RetainedKey key, int bytes);

        /** See {@link Publishing#write} and {@link Publishing#writeWill}. */
        CompletableFuture<Void> write(
                @Nullable String user, int qos, String key, Publication publication, boolean isWill);
    }

    /** The limit on QoS 2 publications that wait for Kafka. It equals the default size of the producer's buffer. */
    private static final long MAX_QOS_2_BYTES = 32L << 20;

    /** The estimated memory of a waiting publication, in addition to its encoded size. */
    private static final int WAITING_BYTES = 512;

    private final SharedBudget unstoredQos2 = new SharedBudget(MAX_QOS_2_BYTES);
    private final EdgeMetrics metrics;
    private final BooleanSupplier kafkaDown;
    private final Sink writer;
    private final RetainedSink retained;
    private final PublishRules rules;
    private final EntityPoints points;
    private final Backpressure backpressure;

    /** @param known whether an entity may be published about */
    public Publishing(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeMetrics metrics,
            BooleanSupplier kafkaDown,
            Backpressure backpressure,
            Sink writer,
            RetainedSink retained,
            Predicate<EntityId> known) {
        this.points = followPoints(lifecycle, config);
        this.metrics = metrics;
        this.kafkaDown = kafkaDown;
        this.backpressure = backpressure;
        this.writer = writer;
        this.retained = retained;
        this.rules = new PublishRules(config.names().entity(), known);
    }

    /** Reads the points for {@code edge.locate-entities}, which blocks, and then follows them while the edge runs. */
    private static EntityPoints followPoints(EdgeLifecycle lifecycle, EdgeConfig config) {
        EntityPoints points =
                new EntityPoints(config.edgeSettings().locateEntities().orElse(List.of()));
        points.load(config.kafka(), config.topics(), config.clientId("points")).ifPresent(lifecycle::follow);
        return points;
    }

    /** The locations of fixed entities, which are given to publications without a location of their own. */
    public EntityPoints points() {
        return points;
    }

    public Backpressure backpressure() {
        return backpressure;
    }

    public PublishRules rules() {
        return rules;
    }

    /**
     * Refuses a PUBLISH that cannot be stored now. A PUBLISH of QoS 2 is accepted while Kafka is down, because it is
     * retried until Kafka has it.
     */
    public void checkAvailable(int qos) throws RefusedException {
        if (qos < 2 && isKafkaDown()) {
            throw new RefusedException(Reason.KAFKA_DOWN, "Kafka does not answer, try again later");
        }
        Optional<String> full = writer.full();
        if (full.isPresent()) {
            throw new RefusedException(Reason.JOURNAL_FULL, full.get());
        }
    }

    /** Whether Kafka is known not to answer. */
    public boolean isKafkaDown() {
        return kafkaDown.getAsBoolean();
    }

    /**
     * Refuses a publication with RETAIN for which the user has no memory left. A publication that clears a retained
     * one, or replaces one of the same user that is at least as large, is never refused.
     *
     * @param user null without a security file
     */
    public void checkRetained(@Nullable String user, String key, Publication publication) throws RefusedException {
        if (!fitsRetainedMemory(user, key, publication)) {
            throw new RefusedException(
                    Reason.RETAINED_FULL,
                    "no more messages can be retained, the limit is " + (user == null ? "" : "the user's share of ")
                            + "edge.retained-bytes");
        }
    }

    private boolean fitsRetainedMemory(@Nullable String user, String key, Publication publication) {
        long growth = retainedGrowth(user, key, publication);
        return growth == 0 || growth <= retained.retainedMemory().available(user);
    }

    /**
     * Removes the RETAIN flag, and counts that, if {@link #checkRetained} refuses the publication. For wills and
     * uploads: their publishers cannot be refused any more, so they are at least delivered.
     */
    public Publication retainedIfItFits(@Nullable String user, String key, Publication publication) {
        if (fitsRetainedMemory(user, key, publication)) {
            return publication;
        }
        metrics.refused("publish", Reason.RETAINED_FULL.tag());
        return Publication.newBuilder(publication).setRetain(false).build();
    }

    private long retainedGrowth(@Nullable String user, String key, Publication publication) {
        if (!publication.getRetain() || !publication.getPayload().hasRemaining()) {
            return 0;
        }
        return Math.max(
                0,
                retained.growth(
                        user, new RetainedKey(publication.getTopic(), key), Framing.encode(publication).length));
    }

    /** Reserves retained memory while a write is in flight, so that a burst cannot exceed the user's share. */
    private CompletableFuture<Void> reservingRetained(
            @Nullable String user, String key, Publication publication, Supplier<CompletableFuture<Void>> write) {
        long growth = retainedGrowth(user, key, publication);
        if (growth == 0) {
            return write.get();
        }
        retained.retainedMemory().add(user, growth);
        return write.get()
                .whenComplete((done, failure) -> retained.retainedMemory().add(user, -growth));
    }

    /**
     * Writes a message; completes when Kafka has it, or exceptionally when it does not.
     *
     * @param user who is charged for retained memory; null without a security file
     * @param qos how it is written, which may differ from the QoS in the message: 0 and 1 fail after
     *     {@code edge.publish-timeout}, 2 is retried until Kafka acknowledges it
     * @param key the result of {@link PublishRules#keyOf}
     */
    public CompletableFuture<Void> write(@Nullable String user, int qos, String key, Publication publication) {
        return reservingRetained(user, key, publication, () -> send(user, qos, key, publication, /* isWill= */ false));
    }

    /** Writes a will like {@link #write}. In Kafka, its record has the {@link WillHeader}. */
    public CompletableFuture<Void> writeWill(@Nullable String user, int qos, String key, Publication publication) {
        return reservingRetained(user, key, publication, () -> send(user, qos, key, publication, /* isWill= */ true));
    }

    private CompletableFuture<Void> send(
            @Nullable String user, int qos, String key, Publication publication, boolean isWill) {
        return publication.getRetain()
                ? retained.write(user, qos, key, publication, isWill)
                : writer.write(qos, key, publication, isWill);
    }

    /** Writes a PUBLISH of QoS 2 like {@link #write}, after its session has stored the packet id. */
    public CompletableFuture<Void> writeOnce(
            @Nullable String user, ReceivedPublishes session, int packetId, String key, Publication publication) {
        Supplier<CompletableFuture<Void>> write = () -> session.accept(
                packetId,
                publication.getPublicationId(),
                id -> send(
                        user,
                        2,
                        key,
                        id.equals(publication.getPublicationId())
                                ? publication
                                : Publication.newBuilder(publication)
                                        .setPublicationId(id)
                                        .build(),
                        /* isWill= */ false));
        int bytes = Framing.encode(publication).length + WAITING_BYTES;
        if (!unstoredQos2.tryAdd(user, bytes)) {
            return CompletableFuture.failedFuture(new TimeoutException("the buffer for QoS 2 is full"));
        }
        return reservingRetained(user, key, publication, write)
                .whenComplete((done, failure) -> unstoredQos2.add(user, -bytes));
    }

    /** Counts the final result of a {@link #write}. */
    public void count(int qos, boolean stored) {
        if (stored) {
            metrics.published(qos);
        } else {
            metrics.dropped(DropReason.KAFKA, qos);
        }
    }
}
