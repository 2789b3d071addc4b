package io.hereabouts.bridge.subscription;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Finds and sends the retained messages for new subscriptions. Called on the edge loop. */
public interface RetainedSource {

    /**
     * Finds the retained messages for the granted subscriptions of one SUBSCRIBE, before these are served.
     *
     * @return completes on the edge loop, never exceptionally. The caller serves the subscriptions in the same task.
     */
    CompletableFuture<Matches> lookUp(List<Subscription> granted);

    /** The retained messages for one SUBSCRIBE. */
    interface Matches {
        /** Queues the retained messages of a subscription that is served from now on, ahead of its live messages. */
        void served(Subscription subscription);

        /** Begins to send; further calls have no effect. Completes when all have been sent, or never if the session ends. */
        CompletableFuture<Void> send();
    }
}
