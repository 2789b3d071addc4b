/**
 * Applies the rules for clients that cannot send user properties to this edge. Start reading at {@code Devices}.
 */
@NullMarked
package io.hereabouts.bridge.devices;

import org.jspecify.annotations.NullMarked;
