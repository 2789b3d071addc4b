package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.model.geofence.Geofence;
import java.lang.ref.Reference;
import java.lang.ref.SoftReference;
import org.jspecify.annotations.Nullable;

/** A retained message in the memory of an ordinary edge or a field edge. Immutable. */
public abstract class RetainedMessage {

    /**
     * The reference by which the message waits for a client. It is soft, so that a client that stops reading cannot fill
     * the heap with messages that have been replaced. That client receives the replacements live.
     */
    private final Reference<RetainedMessage> reference = new SoftReference<>(this);

    /** Where the message is stored. */
    protected abstract RecordRef ref();

    /** Returns the message, which may have to be decoded first. */
    protected abstract Message message();

    /** A cheap test before decoding: false if the geofence cannot cover the message's location. */
    boolean mayBeIn(@Nullable Geofence geofence) {
        return true;
    }

    /** The length of the geofence that {@link #message} has to parse. */
    int geofenceCharacters() {
        return 0;
    }

    final Reference<RetainedMessage> softReference() {
        return reference;
    }
}
