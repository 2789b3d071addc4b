package io.hereabouts.bridge.subscription;

import org.jspecify.annotations.Nullable;

/** A feature that acts on new subscriptions. Listeners are called on the edge's thread, in the order of their list. */
public interface SubscriptionListener {

    /**
     * The subscription is served, and its SUBACK is on its way. Not called for a subscription that is restored.
     *
     * @param replaced the subscription with the same key that it replaces
     */
    void subscribed(Subscription subscription, @Nullable Subscription replaced);
}
