package io.hereabouts.bridge.publish;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.location.OwnPositions;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.cluster.publish.EntityPlaces;
import io.hereabouts.cluster.publish.EntityPoints;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.WillHeader;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.EventTimeProperty;
import io.hereabouts.schemas.mqtt.NewPlace;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.RetainedAge;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.DecodedSize;
import io.hereabouts.schemas.record.Framing;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks the messages that clients publish, and writes them to Kafka. Thread-safe; no method blocks. */
public final class Publishing {

    /** Writes publications without RETAIN: to Kafka, or to the journal of a field edge. */
    public interface Sink {
        /** Writes a publication as {@link Publishing#write} describes. The result completes when it is stored. */
        CompletableFuture<Void> write(
                @Nullable String user, int qos, String key, Publication publication, boolean isWill);

        /** Returns the reason string for clients if the sink is too full for any publication; otherwise empty. */
        default Optional<String> full() {
            return Optional.empty();
        }
    }

    /** Writes publications with RETAIN, and accounts for the memory that retained messages take. */
    public interface RetainedSink {
        /**
         * Returns the budget for the memory of retained messages, in bytes. The sink itself charges the budget for each
         * message that it has stored.
         */
        SharedBudget retainedMemory();

        /**
         * Returns by how many bytes the user's retained memory would grow if a record were retained
         * under the key. Its size is its length plus its {@link #indexBytes}. The result is negative if the record
         * replaces a larger record of the same user.
         */
        long growth(@Nullable String user, RetainedKey key, int bytes);

        /** Returns a thread-safe view of the keys in {@link RetainedKey#ORDER}. It lags a little behind the writes. */
        NavigableSet<RetainedKey> retainedKeys();

        Optional<Publication> retainedMessage(RetainedKey key);

        /** Returns when Kafka has appended the retained message, in milliseconds since 1970; empty without Kafka. */
        default OptionalLong appendedAt(RetainedKey key) {
            return OptionalLong.empty();
        }

        /** Returns the retained message only if it has a geofence. Called for every publication with RETAIN. */
        Optional<Publication> retainedWithGeofence(RetainedKey key);

        /** Writes and retains a publication, as {@link Publishing#write} describes. */
        CompletableFuture<Void> write(
                @Nullable String user, int qos, String key, Publication publication, boolean isWill);
    }

    /** The memory limit for QoS 2 publications that wait for Kafka; the default size of a producer's buffer. */
    private static final long MAX_QOS_2_BYTES = 32L << 20;

    /** The estimated memory of a waiting publication, in addition to its content. */
    private static final int WAITING_BYTES = 512;

    private final SharedBudget unstoredQos2 = new SharedBudget(MAX_QOS_2_BYTES);
    private final EdgeMetrics metrics;
    private final BooleanSupplier kafkaDown;
    private final BooleanSupplier kafkaFull;
    private final Sink writer;
    private final RetainedSink retained;
    private final RetainedClearing clearing;
    private final PublishRules rules;
    private final UserPropertyNames names;
    private final UserProperty willMark;
    private final EntityPoints points;
    private final OwnPositions ownPositions;
    private final EntityPlaces places;
    private final Backpressure backpressure;
    private final Supplier<CompletableFuture<Void>> replayPermits;

    /**
     * Creates the entry point for publishing.
     *
     * @param replayPermits supplies the results of {@link #replayPermit}
     * @param known tests whether an entity passes {@code edge.strict-entities}
     */
    public Publishing(
            EdgeConfig config,
            EdgeMetrics metrics,
            BooleanSupplier kafkaDown,
            BooleanSupplier kafkaFull,
            Backpressure backpressure,
            Supplier<CompletableFuture<Void>> replayPermits,
            Sink writer,
            RetainedSink retained,
            EntityPoints points,
            OwnPositions ownPositions,
            Predicate<EntityId> known) {
        this.points = points;
        this.ownPositions = ownPositions;
        this.places = ownPositions.placesOf(points, config.names());
        this.metrics = metrics;
        this.kafkaDown = kafkaDown;
        this.kafkaFull = kafkaFull;
        this.backpressure = backpressure;
        this.replayPermits = replayPermits;
        this.writer = writer;
        this.retained = retained;
        this.clearing = new RetainedClearing(config.edge(), config.names(), retained, this::writeAndCount);
        this.rules = new PublishRules(config.names().entity(), known);
        this.names = config.names();
        this.willMark = new UserProperty(config.names().will(), "true");
    }

    /** Returns the points of the world model. A field edge has none. */
    public EntityPoints points() {
        return points;
    }

    public OwnPositions ownPositions() {
        return ownPositions;
    }

    public EntityPlaces places() {
        return places;
    }

    public Backpressure backpressure() {
        return backpressure;
    }

    /**
     * Asks for the permit to write one replayed publication, which takes longer while routers or trackers lag. Cancel
     * the result to stop waiting.
     */
    public CompletableFuture<Void> replayPermit() {
        return replayPermits.get();
    }

    public RetainedSink retained() {
        return retained;
    }

    public RetainedClearing clearing() {
        return clearing;
    }

    public PublishRules rules() {
        return rules;
    }

    /**
     * Refuses a PUBLISH that cannot be stored now, because Kafka is down, or its disk or the journal is full. A
     * PUBLISH of QoS 2 is accepted while Kafka is down, because it is retried until Kafka acknowledges it.
     */
    public void checkAvailable(int qos) throws RefusedException {
        if (qos < 2 && isKafkaDown()) {
            throw new RefusedException(Reason.KAFKA_DOWN, "Kafka does not answer, try again later");
        }
        if (kafkaFull.getAsBoolean()) {
            throw new RefusedException(Reason.DISK_FULL, "Kafka's disk is almost full, try again later");
        }
        Optional<String> full = writer.full();
        if (full.isPresent()) {
            throw new RefusedException(Reason.JOURNAL_FULL, full.get());
        }
    }

    /** Returns whether the edge's last write to Kafka has timed out. */
    public boolean isKafkaDown() {
        return kafkaDown.getAsBoolean();
    }

    /**
     * Refuses a publication with RETAIN that exceeds the user's share of {@code edge.retained-bytes}. A publication is
     * never refused if it clears a retained message, or if it replaces a message of the same user that is at least as
     * large.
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
     * Returns the publication unchanged if it fits into the user's retained memory. Otherwise returns a copy without
     * RETAIN, and counts a refusal. Wills and the uploads of field edges use this method, because it is too late to
     * send their publishers an error. Such a message is then delivered, but not retained.
     */
    public Publication retainedIfItFits(@Nullable String user, String key, Publication publication) {
        if (fitsRetainedMemory(user, key, publication)) {
            return publication;
        }
        metrics.refused("publish", Reason.RETAINED_FULL.tag());
        return Publication.newBuilder(publication).setRetain(false).build();
    }

    /**
     * Returns whether a replayed publication with RETAIN would replace or clear a newer live message.
     *
     * @param replaced the retained messages that it replaces besides the one of its own key
     */
    public boolean isOutdatedReplay(String key, Publication publication, List<RetainedKey> replaced) {
        if (!publication.getRetain() || !ReplayedProperty.isIn(publication, names)) {
            return false;
        }
        long time = EventTimeProperty.timeOf(publication, names);
        return Stream.concat(Stream.of(new RetainedKey(publication.getTopic(), key)), replaced.stream())
                .flatMap(each -> retained.retainedMessage(each).stream())
                .anyMatch(current ->
                        !ReplayedProperty.isIn(current, names) && EventTimeProperty.timeOf(current, names) > time);
    }

    /**
     * Returns whether a field edge has uploaded a change of a retained message that is older than the current message.
     * The uploads of one field edge are in order, whatever its clock says.
     *
     * @param age the upload's {@link RetainedAge}, which corrects a clock that is behind
     * @param now milliseconds since 1970
     */
    public boolean isOutdatedUpload(String key, Publication upload, OptionalLong age, long now) {
        if (!upload.getRetain() && NewPlace.in(upload) == null) {
            return false;
        }
        long time = age.isPresent() ? Math.max(upload.getEventTime(), now - age.getAsLong()) : upload.getEventTime();
        var retainedKey = new RetainedKey(upload.getTopic(), key);
        // The current message cannot be newer than its record, even if it has come from a clock that is ahead.
        return retained.retainedMessage(retainedKey)
                .filter(current -> !current.getEdge().equals(upload.getEdge()))
                .filter(current -> Math.min(
                                current.getEventTime(),
                                retained.appendedAt(retainedKey).orElse(now))
                        > time)
                .isPresent();
    }

    private long retainedGrowth(@Nullable String user, String key, Publication publication) {
        if (!publication.getRetain() || !publication.getPayload().hasRemaining()) {
            return 0;
        }
        int bytes = Framing.encode(publication).length
                + indexBytes(publication.getLocation() != null, publication.getGeofence() != null);
        return Math.max(0, retained.growth(user, new RetainedKey(publication.getTopic(), key), bytes));
    }

    /** Returns the estimated memory that a retained message takes in the spatial indexes, in bytes. */
    public static int indexBytes(boolean hasLocation, boolean hasGeofence) {
        return (hasLocation ? 250 : 0) + (hasGeofence ? 1_300 : 0);
    }

    /** Reserves retained memory while a write is in flight, so that a burst cannot exceed the user's share. */
    private CompletableFuture<Void> reservingRetained(
            @Nullable String user, String key, Publication publication, Supplier<CompletableFuture<Void>> write) {
        if (!publication.getRetain()) {
            return write.get();
        }
        long growth = retainedGrowth(user, key, publication);
        retained.retainedMemory().add(user, growth);
        CompletableFuture<Void> stored = write.get();
        clearing.writing(new RetainedKey(publication.getTopic(), key), publication, stored);
        return growth == 0
                ? stored
                : stored.whenComplete(
                        (done, failure) -> retained.retainedMemory().add(user, -growth));
    }

    /**
     * Writes a publication. The result completes when Kafka has acknowledged it, and fails if the write has failed.
     *
     * @param user the user who is charged for retained memory, and for a new entity in the tracker; null without a
     *     security file
     * @param qos selects how the write is retried, and may differ from the publication's own QoS. With 0 and 1 the
     *     write fails after {@code edge.publish-timeout}. With 2 it is retried until Kafka acknowledges it.
     * @param key the result of {@link PublishRules#keyOf}
     */
    public CompletableFuture<Void> write(@Nullable String user, int qos, String key, Publication publication) {
        return write(user, qos, key, publication, isMarkedAsWill(publication));
    }

    private CompletableFuture<Void> write(
            @Nullable String user, int qos, String key, Publication publication, boolean isWill) {
        var forOldPlace = clearing.forOldPlace(key, publication);
        return reservingRetained(user, key, publication, () -> send(user, qos, key, publication, forOldPlace, isWill));
    }

    private boolean isMarkedAsWill(Publication publication) {
        return publication.getUserProperties().contains(willMark);
    }

    private CompletableFuture<Void> writeAndCount(@Nullable String user, int qos, String key, Publication publication) {
        return write(user, qos, key, publication).whenComplete((done, failure) -> count(qos, failure == null));
    }

    /** Writes a will like {@link #write}, and marks its Kafka record with the {@link WillHeader}. */
    public CompletableFuture<Void> writeWill(@Nullable String user, int qos, String key, Publication publication) {
        return write(user, qos, key, publication, /* isWill= */ true);
    }

    private CompletableFuture<Void> send(
            @Nullable String user,
            int qos,
            String key,
            Publication publication,
            Optional<Publication> forOldPlace,
            boolean isWill) {
        if (forOldPlace.isPresent()) {
            CompletableFuture<Void> told = writer.write(user, qos, key, forOldPlace.get(), /* isWill= */ false);
            if (told.isCompletedExceptionally()) {
                return told;
            }
            return send(user, qos, key, publication, Optional.empty(), isWill).thenCompose(done -> told);
        }
        return publication.getRetain()
                ? retained.write(user, qos, key, clearing.addressedLikeCleared(key, publication), isWill)
                : writer.write(user, qos, key, publication, isWill);
    }

    /**
     * Writes a PUBLISH of QoS 2 like {@link #write}. If the session is persistent, the write waits until the session
     * has stored the packet id. The result fails at once if too many QoS 2 publications are waiting for Kafka.
     *
     * @param replaced the retained messages to clear. These writes wait too, so that they keep their order.
     */
    public CompletableFuture<Void> writeOnce(
            @Nullable String user,
            ReceivedPublishes session,
            int packetId,
            int checksum,
            String key,
            Publication publication,
            List<RetainedKey> replaced) {
        var forOldPlace = clearing.forOldPlace(key, publication);
        Supplier<CompletableFuture<Void>> write = () -> session.accept(
                packetId,
                checksum,
                key,
                publication.getPublicationId(),
                id -> clearing.clear(
                        user,
                        replaced,
                        publication,
                        send(
                                user,
                                2,
                                key,
                                id.equals(publication.getPublicationId())
                                        ? publication
                                        : Publication.newBuilder(publication)
                                                .setPublicationId(id)
                                                .build(),
                                forOldPlace,
                                isMarkedAsWill(publication))));
        int bytes = DecodedSize.of(publication, Framing.encode(publication).length) + WAITING_BYTES;
        if (!session.hasMemoryFor(packetId) || !unstoredQos2.tryAdd(user, bytes)) {
            return CompletableFuture.failedFuture(new TimeoutException("the buffer for QoS 2 is full"));
        }
        return reservingRetained(user, key, publication, write)
                .whenComplete((done, failure) -> unstoredQos2.add(user, -bytes));
    }

    /** Updates the metrics with the final result of a {@link #write}: published if stored, otherwise dropped. */
    public void count(int qos, boolean stored) {
        if (stored) {
            metrics.published(qos);
        } else {
            metrics.dropped(DropReason.KAFKA, qos);
        }
    }
}
