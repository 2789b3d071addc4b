package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.subscription.Subscription;

/**
 * A subscription that begins to be served.
 *
 * @param since a number that grows from one subscription to the next
 * @param retained whether what is retained is to be delivered to it now
 */
record RetainedRequest(Subscription subscription, long since, boolean retained) {}
