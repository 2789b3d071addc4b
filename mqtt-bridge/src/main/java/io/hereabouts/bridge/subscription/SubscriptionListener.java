package io.hereabouts.bridge.subscription;

import org.jspecify.annotations.Nullable;

/** A feature that acts on new subscriptions. Listeners are called on the edge's thread, in the order of their list. */
public interface SubscriptionListener {

    /**
     * The subscription is served from now on; its SUBACK has not been sent yet. Not called for a subscription that is
     * restored after a restart.
     *
     * @param replaced the subscription with the same key that it replaces
     */
    void subscribed(Subscription subscription, @Nullable Subscription replaced);
}
