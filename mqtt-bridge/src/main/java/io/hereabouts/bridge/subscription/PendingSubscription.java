package io.hereabouts.bridge.subscription;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A subscription that {@link Subscriptions#begin} is activating. Confined to the edge loop. */
final class PendingSubscription {

    /** Is notified exactly once. It must not call methods of {@link Subscriptions}. */
    public interface Outcome {
        /** Called when the interest is active. The subscription must then be committed or aborted. */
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

    /** The interests that this subscription holds. It is waiting for the last one in the list. */
    final List<Interest> interests = new ArrayList<>(1);

    Interests.@Nullable Waiter waiter;

    /** The bytes that are charged to the user until the subscription is served or refused. */
    long reservedBytes;

    /** Whether the subscription is counted among the pending ones with its handle. */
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
        return interests.get(interests.size() - 1);
    }

    public String client() {
        return wanted.client();
    }

    public Subscription wanted() {
        return wanted;
    }
}
