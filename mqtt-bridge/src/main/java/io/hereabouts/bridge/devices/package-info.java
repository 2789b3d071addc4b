/** The devices file: entities, locations and subscriptions of clients that cannot send user properties. */
@NullMarked
package io.hereabouts.bridge.devices;

import org.jspecify.annotations.NullMarked;
