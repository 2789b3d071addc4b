/** Sessions: their events, their ownership among edges, and reconciliation with the broker. */
@NullMarked
package io.hereabouts.bridge.session;

import org.jspecify.annotations.NullMarked;
