/** Shared subscriptions: rerouting what no member at this edge can take. */
@NullMarked
package io.hereabouts.bridge.shared;

import org.jspecify.annotations.NullMarked;
