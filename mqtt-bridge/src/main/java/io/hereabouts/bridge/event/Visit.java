package io.hereabouts.bridge.event;

import io.hereabouts.model.geofence.Event;
import java.util.List;

/**
 * A thing's stay in a fence, from enter to exit. Immutable.
 *
 * @param millis the time since the enter event, by the dates of the fixes; counted only while a dwell event is awaited
 */
record Visit(Fence fence, long millis) {

    private static final long DWELT = -1;

    /** Returns this visit after a further fix, {@code elapsed} milliseconds later, and adds the events of that fix. */
    Visit stay(long elapsed, boolean covered, List<Detected> out) {
        if (covered) {
            fence.report(Event.INSIDE, true, out);
        }
        if (millis == DWELT || !fence.detects(Event.DWELL)) {
            return this;
        }
        if (millis + elapsed < Math.round(fence.detection().dwell() * 1_000)) {
            return new Visit(fence, millis + elapsed);
        }
        fence.report(Event.DWELL, covered, out);
        return new Visit(fence, DWELT);
    }
}
