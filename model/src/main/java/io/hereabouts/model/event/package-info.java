/** The rule that derives geofence events from the fixes of a moving thing. Edges and trackers both apply it. */
@NullMarked
package io.hereabouts.model.event;

import org.jspecify.annotations.NullMarked;
