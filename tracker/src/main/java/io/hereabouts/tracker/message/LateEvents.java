package io.hereabouts.tracker.message;

import io.hereabouts.schemas.avro.Gap;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The events of a batch of late messages. Until the batch ends, an event can be taken back, because its visit or alarm
 * turns out to last beyond its gap. Not thread-safe.
 */
public final class LateEvents {

    private final List<TrackerEvent> events = new ArrayList<>();
    private int ended;

    public void addAll(List<TrackerEvent> caused) {
        events.addAll(caused);
    }

    /** Adds the events of a step, and returns its gap. */
    public Gap add(Gaps.GapStep step) {
        addAll(step.events());
        return step.gap();
    }

    /** Returns the last such event in a gap; null if there is none. */
    public @Nullable TrackerEvent lastIn(Gap gap, EventKind kind, String rule, String geofence) {
        return events.reversed().stream()
                .filter(event -> event.kind() == kind && event.rule().equals(rule))
                .filter(event -> event.geofence().equals(geofence) && event.isLateUntil(gap.getUntil()))
                .findFirst()
                .orElse(null);
    }

    /** Takes back an event if the message after its gap has caused the same event, and returns the new gap. */
    public Gap withdraw(Gap gap, TrackerEvent event) {
        List<Integer> reported = new ArrayList<>(gap.getReported());
        if (reported.remove(/* element */ (Integer) Gaps.hashOf(event))) {
            int index = events.lastIndexOf(event);
            events.remove(index);
            events.addAll(index, event.withdrawn());
        }
        return new Gap(gap.getSince(), gap.getUntil(), reported, gap.getTimerStart());
    }

    public void remove(TrackerEvent event) {
        events.remove(events.lastIndexOf(event));
    }

    /** Returns the number of events in this batch and in the earlier ones. */
    public int count() {
        return ended + events.size();
    }

    /** Ends the batch, and returns its events. */
    public List<TrackerEvent> end() {
        List<TrackerEvent> all = List.copyOf(events);
        ended += all.size();
        events.clear();
        return all;
    }
}
