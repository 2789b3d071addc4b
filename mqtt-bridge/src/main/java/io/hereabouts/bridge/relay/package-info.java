/** The ordinary edge as the uplink of field edges. */
@NullMarked
package io.hereabouts.bridge.relay;

import org.jspecify.annotations.NullMarked;
