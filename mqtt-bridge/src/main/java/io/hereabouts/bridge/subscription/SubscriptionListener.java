package io.hereabouts.bridge.subscription;

import io.hereabouts.schemas.subscription.Subscription;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Is notified of new subscriptions. Listeners are called on the edge loop, in the order of their list. */
public interface SubscriptionListener {

    /**
     * Called when a subscription has become active, but not when it is restored with its session.
     *
     * @param replaced the previous subscription with the same key; null if there was none
     * @param afterSuback runs a task when the SUBACK is sent, unless the subscription has ended by then
     */
    void subscribed(Subscription subscription, @Nullable Subscription replaced, Executor afterSuback);

    /** Called after all {@code afterSuback} tasks of one SUBSCRIBE have run. */
    default void acknowledged() {}
}
