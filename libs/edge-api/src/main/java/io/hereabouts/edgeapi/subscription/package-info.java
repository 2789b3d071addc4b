/**
 * A subscription as an edge accepts it: how it is read from a SUBSCRIBE, and how it is stored in Kafka. Start reading
 * at {@link io.hereabouts.edgeapi.subscription.Subscription}.
 */
@NullMarked
package io.hereabouts.edgeapi.subscription;

import org.jspecify.annotations.NullMarked;
