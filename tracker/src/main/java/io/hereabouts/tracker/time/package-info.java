/** Decides how far timers may advance, despite outages and backlogs. Start reading at {@code HeartbeatClock}. */
@NullMarked
package io.hereabouts.tracker.time;

import org.jspecify.annotations.NullMarked;
