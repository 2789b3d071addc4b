package io.hereabouts.bridge.event;

import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.Visit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state that one {@link Detector} keeps for one moving thing: its last fix, and the fences that it is inside.
 * Unless the track is {@link #followed}, the detector's group may have a newer fix. Confined to the edge loop.
 */
final class Track extends ThingIndex.State {

    /**
     * The estimated memory of a track in bytes, including its map entries and its stored form, but without its
     * names and the visits.
     */
    private static final int BYTES = 228;

    private static final int VISIT_BYTES = 32;

    final Detector detector;

    /** One visit for each fence that the thing is inside. The list is immutable, so that tracks can share it. */
    List<Visit<Fence>> visits;

    /** The topic name of the last fix; empty if there are no visits, or if the name is unknown or too long. */
    String topic;

    /** True if the detector must get the thing's next fix wherever that is, for example to detect an exit. */
    boolean followed;

    /** A fix after the last one that could be a stray fix; null if none waits. */
    @Nullable
    Jump waiting;

    Track(Detector detector, String thing, LastFix last, List<Visit<Fence>> visits, String topic) {
        super(thing, last);
        this.topic = topic;
        this.detector = detector;
        this.visits = visits;
    }

    void visit(List<Visit<Fence>> next) {
        visits =
                next.size() == 1 && next.get(0).millis() == 0 ? next.get(0).fence().singleVisitList : List.copyOf(next);
    }

    /** Returns the estimated memory of this track, in bytes. */
    long bytes() {
        return BYTES
                + 2L * (thing.length() + topic.length())
                + (long) VISIT_BYTES * visits.size()
                + (waiting == null ? 0 : waiting.bytes());
    }
}
