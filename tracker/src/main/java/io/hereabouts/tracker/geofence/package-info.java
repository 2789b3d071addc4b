/** Detects the visits of entities to fixed and moving geofences. Start reading at {@code Trip}. */
@NullMarked
package io.hereabouts.tracker.geofence;

import org.jspecify.annotations.NullMarked;
