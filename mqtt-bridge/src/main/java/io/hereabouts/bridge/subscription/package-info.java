/**
 * The subscriptions of an edge's clients. {@code SubscriptionService} executes SUBSCRIBE and UNSUBSCRIBE packets.
 * {@code Activations} keeps a new subscription until {@code Interests} has made it known to resolvers and routers, and
 * then passes it to {@code Subscriptions}. The {@code SubscriptionTable} matches deliveries against the subscriptions.
 * Start reading at {@link io.hereabouts.bridge.subscription.SubscriptionService}.
 */
@NullMarked
package io.hereabouts.bridge.subscription;

import org.jspecify.annotations.NullMarked;
