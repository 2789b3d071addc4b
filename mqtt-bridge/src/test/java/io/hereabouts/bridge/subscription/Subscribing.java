package io.hereabouts.bridge.subscription;

import io.hereabouts.schemas.mqtt.ReasonCode;

/** A SUBSCRIBE that waits until it is active, for tests in other packages. */
public final class Subscribing {

    private Subscribing() {}

    /**
     * Returns the broker's part, which is to be run after {@code ready}.
     *
     * @param served run by that, unless the subscription was taken back
     */
    public static Runnable begin(
            Subscriptions subscriptions, Subscription wanted, long now, Runnable ready, Runnable served) {
        PendingSubscription pending =
                subscriptions.begin(wanted, now, Integer.MAX_VALUE, new PendingSubscription.Outcome() {
                    @Override
                    public void ready() {
                        ready.run();
                    }

                    @Override
                    public void refused(ReasonCode reasonCode, String reason) {}
                });
        return () -> {
            if (subscriptions.commit(pending)) {
                served.run();
            }
        };
    }

    /** How many subscriptions were visited by passes over all subscriptions of a client. */
    public static long listed(Subscriptions subscriptions) {
        return subscriptions.table().listed;
    }
}
