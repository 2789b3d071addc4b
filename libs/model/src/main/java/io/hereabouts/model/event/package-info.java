/**
 * The rule that derives geofence events, such as enter and exit, from the fixes of a moving thing. Edges and trackers
 * both apply it. Start with {@link io.hereabouts.model.event.EventRule}.
 */
@NullMarked
package io.hereabouts.model.event;

import org.jspecify.annotations.NullMarked;
