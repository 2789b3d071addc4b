package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.subscription.Subscription;

/** The request of one subscription for retained messages. Compared by identity: each SUBSCRIBE makes new requests. */
final class RetainedRequest {

    final Subscription subscription;

    /** Whether the subscription replaces another one, whose live messages must not be interrupted. */
    final boolean replaces;

    /** The reader thread numbers requests as it searches for them. A request that still waits has the highest number. */
    volatile long searchNumber = Long.MAX_VALUE;

    RetainedRequest(Subscription subscription, boolean replaces) {
        this.subscription = subscription;
        this.replaces = replaces;
    }
}
