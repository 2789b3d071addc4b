package io.hereabouts.bridge.subscription;

import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Subscription;

/** Gives tests in other packages access to the steps of a SUBSCRIBE. */
public final class Subscribing {

    private Subscribing() {}

    /**
     * Begins a subscription, and returns an action that commits it. The caller must run that action after {@code ready}
     * has been called.
     *
     * @param served called by the returned action, unless the subscription was withdrawn in the meantime
     */
    public static Runnable begin(
            Activations activations, Subscription wanted, long now, Runnable ready, Runnable served) {
        PendingSubscription pending =
                activations.begin(wanted, now, Integer.MAX_VALUE, new PendingSubscription.Outcome() {
                    @Override
                    public void ready() {
                        ready.run();
                    }

                    @Override
                    public void refused(ReasonCode reasonCode, String reason) {}
                });
        return () -> {
            if (activations.commit(pending)) {
                served.run();
            }
        };
    }

    /** Returns the number of subscriptions that were visited by iterations over all subscriptions of a client. */
    public static long listed(Subscriptions subscriptions) {
        return subscriptions.table().listed;
    }
}
