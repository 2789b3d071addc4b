package io.hereabouts.bridge.event;

import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.FenceIndex;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicFilter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows moving things for the subscriptions to events that one session has on one topic filter. A fix costs time in
 * proportion to the fences that its thing is in or near, not to the number of all fences. The tracker uses no I/O and
 * no clock, so the same fixes always cause the same events. Confined to the edge loop.
 */
final class Tracker {

    final TrackLog log;
    final String client;
    final TopicFilter topicFilter;

    /** The fences, by the name of their subscription. */
    final Map<String, Fence> fences = new HashMap<>(2);

    /** How many fences are routed by each handle. */
    private final Map<Long, Integer> handles = new HashMap<>(2);

    private final FenceIndex<Fence> index = new FenceIndex<>();

    /** The tracks without a visit, by thing. Both this map and {@link #inside} begin with the least recently used. */
    private final Map<String, Track> outside = new LinkedHashMap<>(2, 0.75f, true);

    private final Map<String, Track> inside = new LinkedHashMap<>(2, 0.75f, true);
    private int detectingCross;
    private long bytes;

    Tracker(TrackLog log, String client, TopicFilter topicFilter) {
        this.log = log;
        this.client = client;
        this.topicFilter = topicFilter;
    }

    void put(Subscription subscription, @Nullable Area area) {
        Fence fence = fences.compute(
                subscription.name().orElseThrow(),
                (name, before) -> before == null ? new Fence(subscription) : unlink(before));
        fence.subscription = subscription;
        fence.area = area;
        fence.entry = area == null ? null : index.add(area, fence);
        count(fence, 1);
        log.outdate();
    }

    void remove(Subscription subscription) {
        unlink(Objects.requireNonNull(fences.remove(subscription.name().orElseThrow()))).removed = true;
        log.rewrite();
    }

    private Fence unlink(Fence fence) {
        if (fence.entry != null) {
            index.remove(fence.entry);
        }
        count(fence, -1);
        return fence;
    }

    private void count(Fence fence, int sign) {
        handles.merge(fence.subscription.handle(), sign, (a, b) -> a + b == 0 ? null : a + b);
        detectingCross += fence.detects(Event.CROSS) ? sign : 0;
    }

    /** Whether a delivery with these handles concerns one of this tracker's fences. */
    boolean hasAnyHandle(List<Long> routed) {
        return !Collections.disjoint(handles.keySet(), routed);
    }

    /**
     * Processes a fix, and adds its events to {@code out}.
     *
     * @param routed the handles in the delivery; fences with other handles are left unchanged
     * @return false if the fix was ignored, because it is older than the last fix of its thing
     * @throws TooComplexException if the tests take too much work; the fix then causes no event
     */
    boolean detect(Fix fix, List<Long> routed, List<Detected> out) {
        Track track = track(fix.thing());
        if (track.isNewerThan(fix)) {
            return false;
        }
        Track before = track.copy();
        int reported = out.size();
        try {
            visit(track, visitsAfter(before, fix, track.advance(fix), routed, out));
        } catch (TooComplexException e) {
            // The track keeps its old visits, so the events of this unfinished fix must not be reported.
            out.subList(reported, out.size()).clear();
            throw e;
        } finally {
            log.moved(track);
        }
        if (out.size() > reported) {
            log.caused(fix.offset(), before);
        }
        return true;
    }

    /** Tests a fix against the fences, with one budget for all of them, and adds its events. */
    private List<Visit> visitsAfter(Track before, Fix fix, long elapsed, List<Long> routed, List<Detected> out) {
        WorkBudget budget = WorkBudget.forOneLocation();
        Set<Fence> decided = new HashSet<>();
        Predicate<Fence> isOpen = fence -> decided.add(fence) && routed.contains(fence.subscription.handle());
        List<Visit> visits = new ArrayList<>();
        for (Visit visit : before.visits) {
            Fence fence = visit.fence();
            if (fence.removed) {
                continue;
            }
            boolean covered = fence.covers(fix.location(), budget);
            if (!isOpen.test(fence)) {
                visits.add(visit);
            } else if (covered || fence.tolerates(fix, budget)) {
                visits.add(visit.stay(elapsed, covered, out));
            } else {
                fence.report(Event.EXIT, false, out);
            }
        }
        index.forEachCandidate(fix.location(), fence -> {
            if (!decided.contains(fence) && fence.covers(fix.location(), budget) && isOpen.test(fence)) {
                fence.report(Event.ENTER, true, out);
                visits.add(new Visit(fence, 0).stay(0, true, out));
            }
        });
        Location origin = detectingCross == 0 ? null : before.origin(fix);
        if (origin != null) {
            index.forEachCandidate(origin, fix.location(), fence -> {
                if (fence.detects(Event.CROSS)
                        && isOpen.test(fence)
                        && fence.isCrossedBy(origin, fix.location(), budget)) {
                    fence.report(Event.CROSS, false, out);
                }
            });
        }
        return visits;
    }

    /** See {@link Events#preview}. The fix is applied to a temporary tracker. */
    Events.Preview preview(Subscription subscription, Fix fix) {
        String name = subscription.name().orElseThrow();
        Fence fence = Objects.requireNonNull(fences.get(name));
        Tracker trial = new Tracker(new TrackLog(), client, topicFilter);
        trial.put(subscription, fence.area);
        Track track = trial.track(fix.thing());
        Track known = inside.getOrDefault(fix.thing(), outside.getOrDefault(fix.thing(), track));
        track.takeLastFixOf(known);
        trial.visit(
                track,
                known.visits.stream()
                        .filter(visit -> visit.fence() == fence)
                        .map(visit -> new Visit(Objects.requireNonNull(trial.fences.get(name)), visit.millis()))
                        .toList());
        boolean hasEntered = !track.visits.isEmpty();
        List<Detected> detected = new ArrayList<>();
        boolean isLate = !trial.detect(fix, List.of(subscription.handle()), detected);
        return new Events.Preview(
                hasEntered, isLate, detected.stream().map(Detected::event).toList());
    }

    /** Returns the track of a thing, and creates it if necessary. */
    Track track(String thing) {
        Track track = inside.get(thing);
        return track != null
                ? track
                : outside.computeIfAbsent(thing, absent -> {
                    Track first = new Track(this, thing);
                    bytes += first.bytes();
                    return first;
                });
    }

    /** Sets the visits of a track, and moves the track between {@link #inside} and {@link #outside} accordingly. */
    void visit(Track track, List<Visit> visits) {
        if (track.visits.isEmpty() != visits.isEmpty()) {
            (visits.isEmpty() ? inside : outside).remove(track.thing);
            (visits.isEmpty() ? outside : inside).put(track.thing, track);
        }
        bytes -= track.bytes();
        track.visit(visits);
        bytes += track.bytes();
    }

    /** Evicts the oldest track. Tracks outside all fences go first, because evicting a visit loses its exit event. */
    void evict() {
        if (outside.isEmpty()) {
            log.rewrite();
        }
        Iterator<Track> oldest = (outside.isEmpty() ? inside : outside).values().iterator();
        bytes -= oldest.next().bytes();
        oldest.remove();
    }

    /** Returns all tracks, beginning with the tracks that are inside a fence. */
    Stream<Track> tracks() {
        return Stream.concat(inside.values().stream(), outside.values().stream());
    }

    int size() {
        return inside.size() + outside.size();
    }

    long bytes() {
        return bytes;
    }
}
