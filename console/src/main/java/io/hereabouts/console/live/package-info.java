/** Checks and resolves the subscriptions that a user builds, and subscribes and publishes as that user. */
@NullMarked
package io.hereabouts.console.live;

import org.jspecify.annotations.NullMarked;
