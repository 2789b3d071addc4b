package io.hereabouts.bridge.subscription;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.mqtt.ReasonCode;

/** Nothing is done in Kafka. */
public final class NoEffects implements Subscriptions.Effects {
    @Override
    public void requestInterest(Interest interest, String descriptor, long requestId) {}

    @Override
    public void withdrawInterest(Interest interest) {}

    @Override
    public void storeRow(Subscription subscription, Runnable stored) {}

    @Override
    public void dropRow(Subscription.Key key) {}

    /** Begins a subscription that never becomes active; returns what aborts it. */
    public static Runnable begin(Subscriptions subscriptions, Subscription wanted) {
        PendingSubscription pending = subscriptions.begin(wanted, 0, 1_000, new PendingSubscription.Outcome() {
            @Override
            public void ready(String warning) {}

            @Override
            public void refused(ReasonCode code, String reason) {}
        });
        return () -> subscriptions.abort(pending, "gone");
    }
}
