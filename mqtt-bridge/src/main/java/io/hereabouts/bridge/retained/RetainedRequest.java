package io.hereabouts.bridge.retained;

import io.hereabouts.schemas.subscription.Subscription;

/** The request of one subscription for retained messages. Compared by identity: each SUBSCRIBE makes new requests. */
final class RetainedRequest {

    final Subscription subscription;

    /** Whether the subscription replaces another one, whose live messages must not be interrupted. */
    final boolean replaces;

    /**
     * The sequence number of the search for this request, assigned by the {@link RetainedReader}'s thread. It is
     * {@link Long#MAX_VALUE} while the request waits for its search, and 0 if no search was needed because nothing was
     * retained.
     */
    volatile long searchNumber = Long.MAX_VALUE;

    RetainedRequest(Subscription subscription, boolean replaces) {
        this.subscription = subscription;
        this.replaces = replaces;
    }
}
