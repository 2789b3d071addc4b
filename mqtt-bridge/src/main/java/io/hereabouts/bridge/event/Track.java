package io.hereabouts.bridge.event;

import java.util.List;

/**
 * The state of one moving thing in one {@link Tracker}. Confined to the edge loop.
 */
final class Track {

    /** The fixed memory of a track, including its map entries and its stored form, but not its name. */
    private static final int BYTES = 220;

    private static final int VISIT_BYTES = 32;

    final Tracker tracker;
    final String thing;

    /** The last fix that the tracker has processed. Unless the track is followed, its group may have a newer one. */
    LastFix last;

    /** The current visits. The list is immutable, so that tracks can share it. */
    List<Visit<Fence>> visits;

    /** Whether the tracker gets the next fix of the thing, wherever that fix is. */
    boolean followed;

    Track(Tracker tracker, String thing, LastFix last, List<Visit<Fence>> visits) {
        this.tracker = tracker;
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
