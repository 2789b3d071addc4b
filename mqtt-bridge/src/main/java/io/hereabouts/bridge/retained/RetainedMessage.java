package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.lang.ref.Reference;
import java.lang.ref.SoftReference;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/** A retained message in the memory of an ordinary edge or a field edge. Immutable. */
public abstract class RetainedMessage {

    /** The order in which retained messages are sent. It keeps the publishing order within each partition. */
    static final Comparator<SourcePosition> SENDING_ORDER = Comparator.comparingInt(SourcePosition::generation)
            .thenComparingLong(SourcePosition::offset)
            .thenComparingInt(SourcePosition::partition);

    /**
     * The reference that is kept while the message waits to be sent to a client. The reference is soft, so that a
     * client that stops reading cannot fill the heap with messages that have since been replaced. Such a client
     * receives the replacements as live messages.
     */
    @SuppressWarnings("this-escape") // The reference only stores this object.
    private final Reference<RetainedMessage> reference = new SoftReference<>(this);

    /**
     * Returns the position of the publication in the Kafka topic {@code publications}, or in the journal of a field
     * edge.
     */
    public abstract SourcePosition position();

    /** Returns the position of the message's record in Kafka, or in the journal of a field edge. */
    protected abstract RecordRef ref();

    /** Returns the message, which may have to be decoded first. */
    protected abstract Message message();

    /**
     * Returns false if the geofence certainly does not cover the message's location. This cheap test avoids decoding.
     */
    boolean mayBeIn(@Nullable Geofence geofence) {
        return true;
    }

    /** Returns the length of the message's geofence text, as a measure of the work that {@link #message} causes. */
    protected int geofenceCharacters() {
        return 0;
    }

    final Reference<RetainedMessage> softReference() {
        return reference;
    }
}
