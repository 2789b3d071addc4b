/**
 * Reroutes the publications of shared subscriptions that no member at this edge can receive, also on behalf of edges
 * that are down. Start reading at {@link io.hereabouts.bridge.shared.SharedSubscriptions};
 * docs/design/edge.md explains the design.
 */
@NullMarked
package io.hereabouts.bridge.shared;

import org.jspecify.annotations.NullMarked;
