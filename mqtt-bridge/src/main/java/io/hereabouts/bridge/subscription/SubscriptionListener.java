package io.hereabouts.bridge.subscription;

import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A feature that acts on new subscriptions. Listeners are called on the edge's thread, in the order of their list. */
public interface SubscriptionListener {

    /**
     * The subscription is served from now on. Not called for one that is restored.
     *
     * @param replaced the one with the same key that it replaces
     * @param afterSuback runs a task when the SUBACK is sent, unless the subscription has ended by then
     */
    void subscribed(Subscription subscription, @Nullable Subscription replaced, Executor afterSuback);

    /** The tasks that follow one SUBACK have run. */
    default void acknowledged() {}
}
