package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Finds and sends the retained messages for new subscriptions, and for subscribers that move. Called on the edge loop.
 */
public interface RetainedSource extends SessionListener {

    /** Continues to send the retained messages that a restored session has not received yet. */
    @Override
    void restored(String client);

    /**
     * Finds the retained messages for the granted subscriptions of one SUBSCRIBE. Must be called before these
     * subscriptions are added to the {@link SubscriptionTable}.
     *
     * @return completes on the edge loop, and never exceptionally. The caller must add the subscriptions to the table
     *     in the same task.
     */
    CompletableFuture<Matches> lookUp(List<Subscription> granted);

    /** Returns the listener that sends the retained messages which a move makes match. */
    MoveListener moves();

    /** The retained messages for one SUBSCRIBE. */
    interface Matches {
        /**
         * Queues the retained messages of a subscription ahead of its live messages. Must be called when the
         * subscription has just been added to the {@link SubscriptionTable}.
         */
        void served(Subscription subscription);

        /**
         * Begins to send the queued retained messages; further calls only return the same future. The future completes
         * when all messages have been sent. It never completes if the session ends first.
         */
        CompletableFuture<Void> send();
    }
}
