package io.hereabouts.bridge.subscription;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A subscription that {@link Activations#begin} is activating. Confined to the edge loop. */
final class PendingSubscription {

    /**
     * The callback for the result of the activation. It is called exactly once, and must not call methods of
     * {@link Activations}.
     */
    interface Outcome {
        /**
         * Called when the interest is active. The subscription must then be passed to {@link Activations#commit} or
         * {@link Activations#abort}.
         */
        void ready();

        /** Called when the subscription was refused. Its interests and its memory are already released. */
        void refused(ReasonCode reasonCode, String reason);
    }

    enum State {
        REQUESTED,
        /** The interest is active, but the session is still catching up. */
        ACTIVE,
        READY,
        DONE
    }

    /** The requested subscription. Its region is filled in when the area of its geofence is known. */
    Subscription wanted;

    /** The interests that this subscription has acquired so far. It is waiting for the last one in the list. */
    final List<Interest> interests = new ArrayList<>(1);

    Interests.@Nullable Waiter waiter;

    /** The memory, in bytes, that is reserved in the user's budget until the subscription is committed or refused. */
    long reservedBytes;

    /**
     * Whether this subscription is included in the count of pending subscriptions with its handle, by which
     * {@link Activations} detects colliding handles.
     */
    boolean hasCountedHandle;

    final long timeout;
    final Outcome outcome;
    State state = State.REQUESTED;

    PendingSubscription(Subscription wanted, long timeout, Outcome outcome) {
        this.wanted = wanted;
        this.timeout = timeout;
        this.outcome = outcome;
    }

    Interest awaited() {
        return interests.getLast();
    }

    String client() {
        return wanted.client();
    }

    Subscription wanted() {
        return wanted;
    }
}
