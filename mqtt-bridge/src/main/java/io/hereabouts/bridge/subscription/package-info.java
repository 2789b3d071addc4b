/** The subscriptions of an edge's clients, their constraints, and how they become active. */
@NullMarked
package io.hereabouts.bridge.subscription;

import org.jspecify.annotations.NullMarked;
