/**
 * A subscription as an edge accepts it, and how its conditions are read from a SUBSCRIBE. Start reading at
 * {@link io.hereabouts.schemas.subscription.Subscription}.
 */
@NullMarked
package io.hereabouts.schemas.subscription;

import org.jspecify.annotations.NullMarked;
