package io.hereabouts.bridge.subscription;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One topic filter of a SUBSCRIBE that is being activated. Made by {@link Subscriptions#begin}; owned by the same
 * thread.
 */
final class PendingSubscription {

    /** Notified exactly once; it must not call back. */
    public interface Outcome {
        /** The interest is active. {@link Subscriptions#commit} or {@link Subscriptions#abort} has to follow. */
        void ready();

        /** Nothing is left behind. */
        void refused(ReasonCode reasonCode, String reason);
    }

    enum State {
        REQUESTED,
        /** Its interest is active, and its session is catching up. */
        ACTIVE,
        READY,
        DONE
    }

    /** Its region is chosen when the area of its geofence is known. */
    Subscription wanted;

    /** The interests that it holds; it waits for the last. */
    final List<Interest> interests = new ArrayList<>(1);

    Interests.@Nullable Waiter waiter;

    /** The bytes that are charged to the user until the subscription is served or refused. */
    long reservedBytes;

    final long deadline;
    final long timeout;
    final Outcome outcome;
    State state = State.REQUESTED;

    PendingSubscription(Subscription wanted, long deadline, long timeout, Outcome outcome) {
        this.wanted = wanted;

        this.deadline = deadline;
        this.timeout = timeout;
        this.outcome = outcome;
    }

    Interest awaited() {
        return interests.get(interests.size() - 1);
    }

    /** Who subscribes. */
    public String client() {
        return wanted.client();
    }

    /** What it wants. */
    public Subscription wanted() {
        return wanted;
    }
}
