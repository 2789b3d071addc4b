/** Enter, exit and the other events of moving things at geofences, and the state that sessions keep for them. */
@NullMarked
package io.hereabouts.bridge.event;

import org.jspecify.annotations.NullMarked;
