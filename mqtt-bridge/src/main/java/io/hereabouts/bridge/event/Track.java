package io.hereabouts.bridge.event;

import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.Visit;
import java.util.List;

/**
 * The state of one moving thing in one {@link Detector}. Confined to the edge loop.
 */
final class Track {

    /** The fixed memory of a track, including its map entries and its stored form, but not its name. */
    private static final int BYTES = 220;

    private static final int VISIT_BYTES = 32;

    final Detector detector;
    final String thing;

    /** The last fix that the detector has processed. Unless the track is followed, its group may have a newer one. */
    LastFix last;

    /** The current visits. The list is immutable, so that tracks can share it. */
    List<Visit<Fence>> visits;

    /** Whether the detector gets the next fix of the thing, wherever that fix is. */
    boolean followed;

    Track(Detector detector, String thing, LastFix last, List<Visit<Fence>> visits) {
        this.detector = detector;
        this.thing = thing;
        this.last = last;
        this.visits = visits;
    }

    void visit(List<Visit<Fence>> next) {
        visits = next.size() == 1 && next.get(0).millis() == 0 ? next.get(0).fence().soleVisit : List.copyOf(next);
    }

    /** The estimated memory of this track, in bytes. */
    long bytes() {
        return BYTES + 2L * thing.length() + (long) VISIT_BYTES * visits.size();
    }
}
