package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.lang.ref.Reference;
import java.lang.ref.SoftReference;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A retained message in the memory of an ordinary edge or a field edge. Thread-safe. */
public abstract class RetainedMessage {

    /** The order in which retained messages are sent. It keeps the publishing order within each partition. */
    static final Comparator<SourcePosition> SENDING_ORDER = Comparator.comparingInt(SourcePosition::generation)
            .thenComparingLong(SourcePosition::offset)
            .thenComparingInt(SourcePosition::partition);

    /** The work of parsing one character of a geofence, in the steps of a {@link WorkBudget}. */
    private static final int STEPS_PER_CHARACTER = 10;

    /**
     * The reference that is kept while the message waits to be sent to a client. The reference is soft, so that a
     * client that stops reading cannot fill the heap with messages that have since been replaced. Such a client
     * receives the replacements as live messages.
     */
    @SuppressWarnings("this-escape") // The reference only stores this object.
    private final Reference<RetainedMessage> reference = new SoftReference<>(this);

    private final RetainedKey key;
    private final @Nullable Location location;
    private final int geofenceCharacters;

    /** The parsed geofence, or null. The reference is soft, because a polygon takes far more memory than its text. */
    private volatile @Nullable Reference<Area> geofence;

    /** Keeps the message's location and geofence, but not its publication. */
    protected RetainedMessage(RetainedKey key, Message message) {
        this.key = key;
        this.location = message.location();
        this.geofence = message.geofence() == null ? null : new SoftReference<>(message.geofence());
        this.geofenceCharacters =
                Objects.toString(message.publication().getGeofence(), "").length();
    }

    /**
     * Returns the position of the publication in the Kafka topic {@code publications}, or in the journal of a field
     * edge.
     */
    public abstract SourcePosition position();

    /** Returns the position of the message's record in Kafka, or in the journal of a field edge. */
    protected abstract RecordRef ref();

    /** Returns the message, which may have to be decoded first. */
    protected abstract Message message();

    /** Returns the publication, which may have to be decoded first. */
    public Publication publication() {
        return message().publication();
    }

    /** Returns when the message expires, in milliseconds since 1970; {@link Long#MAX_VALUE} for never. */
    public final long expiresAt() {
        return ref().expiresAt();
    }

    /** Returns the area in which subscribers must be, which may have to be parsed again. */
    public final Optional<Area> geofence() {
        return Optional.ofNullable(geofence(WorkBudget.UNLIMITED));
    }

    public final RetainedKey key() {
        return key;
    }

    /** Returns whether subscribers are to get an empty message in place of this one. */
    boolean isCleared() {
        return false;
    }

    final @Nullable Location location() {
        return location;
    }

    public final boolean hasGeofence() {
        return geofence != null;
    }

    /** Returns whether the message has a location or a geofence. */
    final boolean hasPlace() {
        return location != null || hasGeofence();
    }

    /** Returns the area in which subscribers must be; null if there is none, or if it has to be parsed again. */
    final @Nullable Area parsedGeofence() {
        Reference<Area> parsed = geofence;
        return parsed == null ? null : parsed.get();
    }

    /** Returns the area in which subscribers must be, which may have to be parsed again; null if there is none. */
    final @Nullable Area geofence(WorkBudget budget) {
        Area area = parsedGeofence();
        if (hasGeofence() && area == null) {
            budget.spend((long) STEPS_PER_CHARACTER * geofenceCharacters);
            area = message().geofence();
            geofence = new SoftReference<>(area);
        }
        return area;
    }

    /**
     * Returns false if a subscription's geofence certainly does not cover the message's location. This test avoids
     * decoding. A complex geofence is tested only by its bounding boxes, because no CPU quota is charged.
     */
    final boolean mayBeIn(@Nullable Geofence ofSubscription) {
        Location at = location;
        if (at != null && ofSubscription instanceof Area area) {
            return mayCover(area, at);
        }
        return ofSubscription == null || at != null;
    }

    /** Returns false if the message's geofence certainly does not cover a subscriber, as {@link #mayBeIn} does. */
    final boolean mayReach(@Nullable Location subscriber) {
        Area area = parsedGeofence();
        return !hasGeofence() || (subscriber != null && (area == null || mayCover(area, subscriber)));
    }

    private static boolean mayCover(Area area, Location at) {
        return area.isCheap() ? area.covers(at) : area.boxes().stream().anyMatch(box -> box.covers(at.lon(), at.lat()));
    }

    /** Returns the length of the message's geofence text, as a measure of the work that {@link #message} causes. */
    final int geofenceCharacters() {
        return geofenceCharacters;
    }

    final Reference<RetainedMessage> softReference() {
        return reference;
    }
}
