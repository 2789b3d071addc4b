package io.hereabouts.testkit.oracle;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Computes the geofence events that one subscription should receive. For comparison with the product's incremental
 * state, it derives each event from the whole history of the moving thing. The times of the fixes must come from a
 * correct clock. Not thread-safe.
 */
public final class EventOracle {

    private static final long MAX_CROSSING_MILLIS = 300_000;

    private record Fix(Location location, long time) {}

    private final Area area;
    private final Detection detection;
    private final Map<String, List<Fix>> histories = new HashMap<>();

    public EventOracle(Area area, Detection detection) {
        this.area = area;
        this.detection = detection;
    }

    /**
     * Records the next fix of a moving thing, and returns its events in the order in which they are reported. A fix
     * that is older than the previous fix is ignored.
     *
     * @param time the event time in milliseconds
     */
    public Set<Event> expect(String thing, Location location, long time) {
        List<Fix> history = histories.computeIfAbsent(thing, first -> new ArrayList<>());
        Fix last = history.isEmpty() ? null : history.getLast();
        if (last != null && time < last.time) {
            return Set.of();
        }
        Fix before = visitStart(history);
        history.add(new Fix(location, time));
        Fix after = visitStart(history);
        Set<Event> events = EnumSet.copyOf(detection.events());
        events.removeIf(event -> !switch (event) {
            case ENTER -> before == null && after != null;
            case EXIT -> before != null && after == null;
            case INSIDE -> area.covers(location);
            case DWELL -> hasDwelt(after, time) && (last == null || !hasDwelt(before, last.time));
            case CROSS ->
                before == null
                        && after == null
                        && last != null
                        && time - last.time <= MAX_CROSSING_MILLIS
                        && area.isCrossedBy(last.location, location, WorkBudget.UNLIMITED);
        });
        return events;
    }

    private boolean hasDwelt(@Nullable Fix enter, long time) {
        return enter != null && time - enter.time >= detection.dwell() * 1_000;
    }

    /**
     * Returns the fix that began the current visit, or null if the thing is outside. That is the first fix inside the
     * geofence after the last fix that was farther outside than the hysteresis.
     */
    private @Nullable Fix visitStart(List<Fix> history) {
        Fix first = null;
        for (int i = history.size() - 1;
                i >= 0 && area.isNear(history.get(i).location, detection.hysteresis(), WorkBudget.UNLIMITED);
                i--) {
            first = area.covers(history.get(i).location) ? history.get(i) : first;
        }
        return first;
    }
}
